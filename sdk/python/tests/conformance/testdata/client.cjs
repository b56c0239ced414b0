'use strict';
// Sends the calls on each line of its input with the TypeScript client, and prints their IDs.

const { createInterface } = require('node:readline');
const { connect, withRunTags } = require('../../../../typescript/elasticcode');

const flow = connect();

function enqueue({ socket, actor, args, options: { enqueue_timeout: timeout, timelimit, ...options } }) {
  const [prefix, module, name, method] = socket.split('.');
  const handle = actor ? flow.module(`${prefix}.${module}`)[name].get(actor)[method] : flow.socket(socket);
  return handle.options({ ...options, ...(timelimit && { timelimit: `${timelimit}s` }), enqueueTimeout: `${timeout ?? 120}s` }).enqueue(...args);
}

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    try {
      const calls = await Promise.all(JSON.parse(line).map((call) => withRunTags(call.run_tags ?? {}, () => enqueue(call))));
      console.log(JSON.stringify({ ids: calls.map((call) => call.id) }));
    } catch (error) {
      console.log(JSON.stringify({ error: error.name, message: error.message }));
    }
  }
}

main();
