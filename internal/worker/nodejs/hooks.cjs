'use strict';
// Runs on Node.js's module loader thread, provides the package elasticcode, and appends
// function overrides to an ES module.

/** Code to append, by URL. @type {Map<string, string>} */
let tails = new Map();
let provided = '';
/** @type {import('./in_place.cjs').InPlace | undefined} */
let inPlace;

/** @param {{tails: Map<string, string>, provided: string, inPlace: typeof inPlace}} data */
exports.initialize = (data) => {
  ({ tails, provided, inPlace } = data);
};

/** @param {string} specifier @param {object} context @param {(specifier: string, context: object) => Promise<object>} next */
exports.resolve = async (specifier, context, next) => {
  try {
    return await next(specifier, context);
  } catch (error) {
    if (specifier !== 'elasticcode') throw error;
    return { url: provided, format: 'module', shortCircuit: true };
  }
};

/** @param {string} url @param {object} context @param {(url: string, context: object) => Promise<{format: string, source: unknown}>} next */
exports.load = async (url, context, next) => {
  const found = await next(url, context);
  if (inPlace && found.source && url.startsWith('file:')) found.source = require('./in_place.cjs').keptSource(inPlace, new URL(url)) ?? found.source;
  return tails.has(url) && found.source && !found.format.startsWith('commonjs') ? { ...found, source: `${found.source}${tails.get(url)}` } : found;
};
