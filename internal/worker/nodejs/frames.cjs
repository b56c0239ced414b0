'use strict';
// Reads the running code's stack with V8's API, https://v8.dev/docs/stack-trace-api.

const { dirname, sep } = require('node:path');

const MAX_FRAMES = 200;
const RUNNER = dirname(__dirname) + sep; // contains the runner and the package

/** Returns the callers of the running code, followed by the async functions that await it. @returns {NodeJS.CallSite[]} */
function frames() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  // Reflect.set does not throw if the program has frozen Error.
  Reflect.set(Error, 'prepareStackTrace', (/** @type {Error} */ _, /** @type {NodeJS.CallSite[]} */ sites) => sites);
  Reflect.set(Error, 'stackTraceLimit', MAX_FRAMES);
  try {
    const { stack } = new Error();
    return Array.isArray(stack) ? stack : [];
  } finally {
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** Reports whether a frame belongs to the program or its libraries. @param {NodeJS.CallSite} frame */
function isProgram(frame) {
  const file = frame.getFileName();
  return Boolean(file && !file.startsWith('node:') && !file.includes(RUNNER));
}

/** Returns FILE:LINE in the source code, which may be TypeScript. @param {NodeJS.CallSite} frame */
function lineOf(frame) {
  const [file, line] = [frame.getFileName() ?? '', frame.getLineNumber() ?? 1];
  /** @type {Partial<import('node:module').SourceMapping>} */
  const mapped = require('node:module').findSourceMap(file)?.findEntry(line - 1, (frame.getColumnNumber() ?? 1) - 1) ?? {};
  const { originalSource: source = file, originalLine = line - 1 } = mapped;
  const path = source.startsWith('file:///') ? require('node:url').fileURLToPath(source) : source;
  return `${path.replace(process.cwd() + sep, '')}:${originalLine + 1}`;
}

module.exports = { frames, isProgram, lineOf };
