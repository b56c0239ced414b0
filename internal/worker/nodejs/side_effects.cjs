'use strict';
// Detects the I/O of code that must have no side effects, like elasticcode/_durable/_side_effects.py.
// This is not a sandbox: it cannot see into native addons.

const childProcess = require('node:child_process');
const dgram = require('node:dgram');
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const net = require('node:net');
const { basename, resolve, sep } = require('node:path');
const { fileURLToPath } = require('node:url');
const threads = require('node:worker_threads');

/** The functions of fs that change files, with the positions of the paths that they change. @type {Record<string, number[]>} */
const WRITES = {
  appendFile: [0], chmod: [0], chown: [0], copyFile: [1], cp: [1], link: [0, 1], mkdir: [0], mkdtemp: [0], rename: [0, 1], rm: [0], rmdir: [0], symlink: [1],
  truncate: [0], unlink: [0], utimes: [0], writeFile: [0],
};
const WRITING = fs.constants.O_WRONLY | fs.constants.O_RDWR | fs.constants.O_CREAT;

/** Reports whether a path belongs to the running call. A descriptor was checked when it was opened. @param {unknown} path */
function isTemporary(path) {
  const text = path instanceof URL ? fileURLToPath(path) : typeof path === 'string' || Buffer.isBuffer(path) ? resolve(String(path)) : '';
  return !text || text === '/dev/null' || text.includes(`${sep}.flow-call-`);
}

/** Returns the innermost line of user code, as a prefix for a message. */
function userLine() {
  const own = resolve(__dirname, '..');
  for (const [, file, line] of String(new Error().stack).matchAll(/^\s+at (?:.*\()?(.+?):(\d+):\d+\)?$/gm))
    if (!file.startsWith('node:') && !file.includes(own) && !file.includes('node_modules')) return `${basename(file).replace(/\?.*/, '')}:${line}: `;
  return '';
}

/**
 * Wraps the functions of Node.js that do I/O. It must run before user code keeps references to them.
 * @param {(reason: string) => void} stop is called before any I/O while the guard is active
 * @param {URL} allowed the only address that the code may connect to
 */
function install(stop, allowed) {
  const guard = { active: false };
  /** @param {string} what */
  const forbid = (what) => guard.active && stop(`${userLine()}the code tried to ${what}`);
  /** @param {any} holder @param {string} name @param {string} what @param {(args: any[]) => boolean} isHarmless */
  const wrap = (holder, name, what, isHarmless = () => false) => {
    if (typeof holder[name] !== 'function') return;
    holder[name] = new Proxy(holder[name], {
      apply: (original, receiver, args) => (isHarmless(args) || forbid(what), Reflect.apply(original, receiver, args)),
      construct: (original, args, target) => (forbid(what), Reflect.construct(original, args, target)),
    });
  };
  for (const [holder, suffix] of /** @type {const} */ ([[fs, ''], [fs, 'Sync'], [fs.promises, '']])) {
    for (const [name, paths] of Object.entries(WRITES)) wrap(holder, name + suffix, 'write files', (args) => paths.every((at) => isTemporary(args[at])));
    wrap(holder, `open${suffix}`, 'write files', ([path, flags]) => isTemporary(path) || !(typeof flags === 'number' ? flags & WRITING : typeof flags === 'string' && /[wa+]/.test(flags)));
  }
  wrap(fs, 'createWriteStream', 'write files', ([path]) => isTemporary(path));
  wrap(childProcess.ChildProcess.prototype, 'spawn', 'start a process');
  for (const name of ['spawnSync', 'execSync', 'execFileSync']) wrap(childProcess, name, 'start a process');
  wrap(net.Socket.prototype, 'connect', 'open a connection', ([first]) => {
    const { host, port } = (Array.isArray(first) ? first[0] : first) ?? {};
    return host === allowed.hostname && String(port) === allowed.port;
  });
  wrap(globalThis, 'fetch', 'open a connection', ([url]) => String(url).startsWith('data:')); // it would connect only after its caller has returned
  for (const name of ['connect', 'send']) wrap(dgram.Socket.prototype, name, 'open a connection');
  wrap(process, 'kill', 'signal a process', ([, signal]) => signal === 0);
  wrap(threads, 'Worker', 'use threads'); // a thread has its own copies of these functions
  syncBuiltinESMExports();
  return guard;
}

module.exports = { install };
