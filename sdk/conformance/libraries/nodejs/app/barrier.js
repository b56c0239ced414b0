const { once } = require("node:events");
const { connect } = require("node:net");
const { thisCall } = require("elasticcode");

/** Waits until the test releases the call. */
exports.meet = async ({ marker, port }) => {
  const connection = connect(port, "127.0.0.1").resume();
  connection.write(`${JSON.stringify({ marker, pid: process.pid })}\n`);
  await once(connection, "close", { signal: thisCall().signal }).finally(() => connection.destroy());
};
