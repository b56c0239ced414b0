'use strict';
// The parameters through which a function sends values to its plugs and its output.

const ROUTES = ['plugs', 'output'];
/** @type {Record<string, object>} */
const NOTHING = {};

/** @param {object} o */
function isEmpty(o) {
  for (const _ in o) return false;
  return true;
}

module.exports = { NOTHING, ROUTES, isEmpty };
