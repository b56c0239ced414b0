'use strict';
// This file has the form that tsc emits for CommonJS.
Object.defineProperty(exports, '__esModule', { value: true });
exports.send = send;
/** @task */
async function send(to) {
  console.log(`sending to ${to}`);
  return [globalThis.preloaded, require('node:fs').existsSync('preload.js')];
}
