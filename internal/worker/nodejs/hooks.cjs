'use strict';
// Runs in the thread in which Node.js loads ES modules, and adds to the end of one what is put in the place of its functions.

let href = '';
let tail = '';

/** @param {{href: string, tail: string}} data */
exports.initialize = (data) => {
  ({ href, tail } = data);
};

/** @param {string} url @param {object} context @param {(url: string, context: object) => Promise<{format: string, source: unknown}>} next */
exports.load = async (url, context, next) => {
  const found = await next(url, context);
  return url === href && found.source && !found.format.startsWith('commonjs') ? { ...found, source: `${found.source}${tail}` } : found;
};
