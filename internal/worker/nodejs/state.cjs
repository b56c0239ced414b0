'use strict';
// Resets the process state that a call has changed.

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
 * Environment variables. The C library never frees values in the real environment, and each call sets new
 * ones. So process.env is replaced with a separate object, which child processes also inherit.
 */
class Variables {
  constructor() {
    /** @type {Request | null} */
    this.request = null;
    /** Replaces the request's call ID during a replay. @type {string | undefined} */
    this.call = undefined;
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

  /** Takes a snapshot after the module has loaded. */
  note() {
    this.first = { ...this.now };
    this.directory = process.cwd();
    this.changed = false;
  }

  /** Sets the variables that identify the running call. Few functions use them, so they are parsed on demand. */
  name() {
    const names = {
      FLOW_CALL: () => this.call ?? this.request?.call,
      FLOW_TRACKING: () => this.request?.tracking,
      FLOW_ATTEMPT: () => this.request?.target.attempt,
      FLOW_SOCKET: () => this.request?.target.socket,
    };
    for (const [name, get] of Object.entries(names)) Object.defineProperty(this.now, name, { get, enumerable: true, configurable: true });
  }

  /** Resets the variables for a new call. @param {Request} request */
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
