'use strict';
// Captures what pino writes directly to file descriptors 1 and 2.

const fs = require('node:fs');
const { frames } = require('./frames.cjs');

const CALLERS = 4; // frames() and apply(), the function that writes, and its caller

/**
 * Redirects the output of SonicBoom, which is the class of pino's destinations. Each write completes
 * immediately, so that it does not collect the lines of several calls meanwhile.
 * @param {(fd: number, data: Buffer, stack: NodeJS.CallSite[]) => void} print
 */
function captureDescriptors(print) {
  /** @param {Function} write @param {unknown} receiver @param {any[]} args */
  const apply = (write, receiver, args) => {
    const [fd, text] = args;
    const stack = fd === 1 || fd === 2 ? frames() : [];
    if (!stack.slice(0, CALLERS).some((frame) => frame.getTypeName() === 'SonicBoom')) return Reflect.apply(write, receiver, args);
    const [data, done] = [Buffer.from(text), args.at(-1)];
    print(fd, data, stack);
    return typeof done === 'function' ? done(null, data.length) : data.length;
  };
  for (const name of /** @type {const} */ (['write', 'writeSync'])) Reflect.set(fs, name, new Proxy(fs[name], { apply }));
}

module.exports = { captureDescriptors };
