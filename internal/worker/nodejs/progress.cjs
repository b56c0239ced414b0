'use strict';
// Progress reports. worker/progress.go defines their layout.

const { encode } = require('elasticcode/lib/values.cjs');

const HEADER = 2 * 8;
const MAX_DETAILS = 4 << 10;

/** Returns a report. @param {number} done @param {number} total @param {string} message @param {unknown} data */
function encodeReport(done, total, message, data) {
  if (!(done >= 0 && total >= 0 && done < 2 ** 64 && total < 2 ** 64)) throw new RangeError(`progress values must be non-negative numbers, got ${done} of ${total}`);
  if (typeof message !== 'string') throw new TypeError(`a progress message must be a string, got ${typeof message}`);
  const json = data === undefined || data === null ? '' : encode(data, 'the progress data', Infinity);
  const size = Buffer.byteLength(json + message);
  if (size > MAX_DETAILS) throw new RangeError(`the progress message and data are too large: ${size} bytes (limit ${MAX_DETAILS})`);
  const report = Buffer.alloc(HEADER + (size && size + 1));
  report.writeBigUInt64BE(BigInt(Math.floor(done)));
  report.writeBigUInt64BE(BigInt(Math.floor(total)), 8);
  if (size) report.write(`${json}\n${message}`, HEADER);
  return report;
}

module.exports = { encodeReport };
