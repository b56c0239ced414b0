'use strict';
// What a call changes of the process, and the next one is to find as it was.

const process = require('node:process'); // the global is a getter
const { syncBuiltinESMExports } = require('node:module');

/** @typedef {InstanceType<typeof import('./pipe.cjs').Requests>} Request */

const real = process.env;

/** Dates follow TZ of the real environment (https://nodejs.org/api/cli.html#tz). @param {string | undefined} zone */
function setZone(zone) {
  if (zone === real.TZ) return;
  if (zone === undefined) delete real.TZ;
  else real.TZ = zone;
}

/**
 * The environment's variables. The C library never frees what is set in the real environment, and each call has names
 * of its own; so process.env is another object, which programs that functions start get, too.
 */
class Variables {
  constructor() {
    /** @type {Request | null} */
    this.request = null;
    /** @type {Record<string, string | undefined>} */
    this.now = { ...process.env };
    this.first = this.now;
    this.directory = process.cwd();
    this.changed = false;
    const set = (/** @type {any} */ all, /** @type {string | symbol} */ name, /** @type {unknown} */ value) => {
      this.changed = true;
      if (name === 'TZ') setZone(String(value));
      return Reflect.defineProperty(all, name, { value: String(value), writable: true, enumerable: true, configurable: true });
    };
    process.env = new Proxy(this.now, {
      set,
      defineProperty: (all, name, { value }) => set(all, name, value),
      deleteProperty: (all, name) => {
        this.changed = true;
        if (name === 'TZ') setZone(undefined);
        return Reflect.deleteProperty(all, name);
      },
    });
    syncBuiltinESMExports(); // for import { env } from 'node:process'
    this.name();
  }

  /** The module has been loaded: what it has set stays. */
  note() {
    this.first = { ...this.now };
    this.directory = process.cwd();
    this.changed = false;
  }

  /** Puts in what names the running call. Few functions ask for it, so it is read from the request when one does. */
  name() {
    const names = {
      FLOW_CALL: () => this.request?.call,
      FLOW_TRACKING: () => this.request?.tracking,
      FLOW_ATTEMPT: () => this.request?.target.attempt,
      FLOW_SOCKET: () => this.request?.target.socket,
    };
    for (const [name, get] of Object.entries(names)) Object.defineProperty(this.now, name, { get, enumerable: true, configurable: true });
  }

  /** Has a call find its names, and nothing of the one before. @param {Request} request */
  show(request) {
    this.request = request;
    if (this.changed) {
      for (const name of Object.keys(this.now)) delete this.now[name];
      Object.assign(this.now, this.first);
      setZone(this.first.TZ);
      this.name();
      this.changed = false;
    }
    if (process.cwd() !== this.directory) process.chdir(this.directory);
    if (process.exitCode !== undefined) process.exitCode = undefined;
  }
}

module.exports = { Variables };
