'use strict';
// Resets the process state that a call has changed.

const process = require('node:process'); // the global is a getter
const { syncBuiltinESMExports } = require('node:module');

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
  /** @param {() => import('./call.cjs').AnyCall | undefined} call returns the current call @param {() => string | undefined} durable returns the ID of the durable function that is running, which a step may be replaying */
  constructor(call, durable) {
    this.call = call;
    this.durable = durable;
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
      FLOW_CALL: () => this.durable() ?? this.call()?.id,
      FLOW_TRACKING: () => this.call()?.tracking,
      FLOW_ATTEMPT: () => this.call()?.target.attempt,
      FLOW_SOCKET: () => this.call()?.target.socket,
    };
    for (const [name, get] of Object.entries(names)) Object.defineProperty(this.now, name, { get, enumerable: true, configurable: true });
  }

  /** Undoes the changes of earlier calls. */
  reset() {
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
