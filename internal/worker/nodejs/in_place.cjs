'use strict';
// Loads a developer's working files under `flowcli dev`, like python/flow_runner/in_place.py.

const fs = require('node:fs');
const Loader = require('node:module');
const { tmpdir } = require('node:os');
const { dirname, extname, isAbsolute } = require('node:path');
const { fileURLToPath } = require('node:url');

/** @typedef {{root: string, sources: string, private: string[]}} InPlace */

// Other code may wrap these functions later.
const { closeSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, writeFileSync } = fs;

/** The files that this thread has loaded. A program loads one again to see its changes. @type {Set<string>} */
const loaded = new Set();

/** @param {InPlace} save @param {string} path */
function isWorkingFile(save, path) {
  const isIn = (/** @type {string} */ folder) => path.startsWith(`${folder}/`);
  return isAbsolute(path) && !path.includes('/node_modules/') && !save.private.some(isIn) && (isIn(save.root) || !isIn(tmpdir()));
}

/** Returns a working file as the save's first worker has loaded it, or undefined for any other file. @param {InPlace} save @param {string | URL} file */
function keptSource(save, file) {
  const path = typeof file === 'string' ? file : fileURLToPath(file);
  if (!isWorkingFile(save, path) || loaded.has(path)) return undefined;
  loaded.add(path);
  const kept = save.sources + path;
  try {
    if (existsSync(kept)) return readFileSync(kept);
    const [source, part] = [readFileSync(path), `${kept}.${process.pid}.part`];
    mkdirSync(dirname(kept), { recursive: true });
    const fd = openSync(part, 'w');
    writeFileSync(fd, source);
    closeSync(fd);
    renameSync(part, kept);
    return source;
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'ENOENT') throw error;
    return undefined; // dev is deleting the files of an earlier save
  }
}

/** Applies keptSource to require(). hooks.cjs applies it to import. @param {InPlace} save */
function keepRequired(save) {
  const { prototype } = /** @type {any} */ (Loader);
  const { load, _compile: compile } = prototype;
  /** The module that is being loaded, until its file is read. @type {{file: string, source: Buffer} | undefined} */
  let unread;
  const take = (/** @type {unknown} */ file) => {
    if (!unread || unread.file !== file) return undefined;
    const text = String(unread.source);
    unread = undefined;
    return text;
  };
  prototype.load = function (/** @type {string} */ file, /** @type {unknown[]} */ ...rest) {
    const [outer, source] = [unread, keptSource(save, file)];
    unread = source && { file, source };
    try {
      return load.call(this, file, ...rest);
    } finally {
      unread = outer;
    }
  };
  // Node.js, tsx and other compilers read a module with this function.
  fs.readFileSync = /** @type {any} */ ((/** @type {any} */ name, /** @type {any} */ options) => (options ? take(name) : undefined) ?? readFileSync(name, options));
  // If an ES module imports the file, Node.js has read it earlier.
  prototype._compile = function (/** @type {string} */ text, /** @type {string} */ file, /** @type {unknown[]} */ ...rest) {
    const kept = take(file);
    if (kept !== undefined && ['.js', '.cjs'].includes(extname(file))) {
      const current = readFileSync(file, 'utf8');
      if (text.startsWith(current)) text = kept + text.slice(current.length); // the rest is an override
    }
    const result = compile.call(this, text, file, ...rest);
    if (require('node:util').types.isModuleNamespaceObject(this.exports)) keepImports(save, file, text);
    return result;
  };
}

/** Keeps the files that an ES module imports, so that dev watches them. No hook sees them if require() has loaded it. @param {InPlace} save @param {string} file @param {string} text */
function keepImports(save, file, text) {
  if (!isWorkingFile(save, file)) return;
  for (const [, name] of text.matchAll(/\b(?:from|import)\s*["']([^"'\n]+)["']/g)) {
    let path;
    try {
      path = Loader.createRequire(file).resolve(name);
    } catch {
      continue; // the match is in a comment or a string
    }
    const source = keptSource(save, path);
    if (source) keepImports(save, path, String(source));
  }
}

module.exports = { keepRequired, keptSource };
