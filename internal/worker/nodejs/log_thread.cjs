'use strict';
// Starts the thread of a pino transport, and passes its output to the runner.

const { pathToFileURL } = require('node:url');
const { workerData } = require('node:worker_threads');
const { captureDescriptors } = require('./descriptors.cjs');

const { file, port } = workerData.flow;
captureDescriptors((_, data) => port.postMessage(new Uint8Array(data)));
void import(pathToFileURL(file).href);
