'use strict';
// Replaces tasks with the fakes of elasticcode/testing, which run in the test's process.

const { callFake } = require('elasticcode/lib/test_fakes.cjs');

const ANY_ARGUMENTS = [{ name: 'args', kind: 'VAR_POSITIONAL' }, { name: 'named', kind: 'VAR_KEYWORD' }];

/**
 * Installs the fakes, and returns the manifest with a socket for each fake of another processor's task.
 * @param {InstanceType<typeof import('./module.cjs').Module>} module @param {string} relay @param {string} manifest
 */
async function installFakes(module, relay, manifest) {
  /** @type {{functions?: {name: string, kind?: string, parameters?: object[]}[], sockets?: {name: string, socket: {function: string}}[]}} */
  const { functions = [], sockets = [], ...others } = JSON.parse(manifest);
  const tasks = sockets.filter(({ socket }) => functions.some((f) => f.name === socket.function && !f.kind));
  for (const name of await callFake(relay)) {
    const task = tasks.find((each) => each.name === name);
    if (!task) {
      // After a misspelt name, the test would run the real task.
      const isOwn = !name.includes('.') || sockets.some((each) => each.name === name) || Object.keys(module.files).some((own) => name.startsWith(`${own}.`));
      const besideDeclared = [...module.declared.values()].some(({ socket }) => socket.split('.')[0] === name.split('.')[0]);
      if (isOwn || besideDeclared) throw Object.assign(new Error(), { stack: `cannot fake ${name}, because it is not a plain task of the app; its tasks are: ${tasks.map((each) => each.name).join(', ') || 'none'}` });
      functions.push({ name, parameters: ANY_ARGUMENTS });
      sockets.push({ name, socket: { function: name } });
      module.signatures[name] = { positional: [], named: [], rest: true };
    }
    module.overrides[task?.socket.function ?? name] = (/** @type {unknown[]} */ ...args) => callFake(relay, name, args);
  }
  return JSON.stringify({ ...others, functions, sockets });
}

module.exports = { installFakes };
