'use strict';
// Recognizes logging libraries, and keeps the lines that they have buffered out of other calls' logs.

const { join, sep } = require('node:path');
const { captureDescriptors } = require('./descriptors.cjs');
const { frames, isProgram } = require('./frames.cjs');

const LOGGER_FILES = /^node:internal\/console\/|\/node_modules\/(pino|sonic-boom|thread-stream|winston|winston-transport|bunyan|log4js|streamroller|consola|loglevel|tslog)\//;
const LOGGER_CLASSES = ['Pino', 'SonicBoom', 'ThreadStream', 'DerivedLogger']; // a bundle keeps only these names
const TRANSPORT_THREAD = /thread-stream(\/lib\/|-)worker\.js$/;
const STREAM_FLUSHES = ['flow', 'clearBuffer']; // the functions with which a stream empties its buffer

/** Reports whether a logger has called the running code. */
const isLogging = () => frames().some((frame) => LOGGER_FILES.test(frame.getFileName() ?? '') || LOGGER_CLASSES.includes(frame.getTypeName() ?? ''));

/** @param {string | null | undefined} file */
const isWinston = (file) => Boolean(file?.includes(`${sep}node_modules${sep}winston`));

/** Reports whether the program has loaded winston. */
const usesWinston = () => Object.keys(require.cache).some(isWinston);

/** Reports whether winston is printing an earlier line. A slow transport makes it buffer the lines for all transports. */
function isWinstonBacklog() {
  const stack = frames().filter(isProgram);
  const logged = stack.findIndex((frame) => !frame.getFileName()?.includes(`${sep}node_modules${sep}`));
  const inLibraries = logged < 0 ? stack : stack.slice(0, logged);
  return inLibraries.some((frame) => isWinston(frame.getFileName())) && inLibraries.some((frame) => STREAM_FLUSHES.includes(frame.getFunctionName() ?? ''));
}

/** Captures the output of the threads that pino starts for its transports. @param {import('./runner.cjs').AnyRunner} runner */
function captureTransports({ scheduler }) {
  const threads = require('node:worker_threads');
  const print = (/** @type {Uint8Array} */ data) => scheduler.printOutside(1, Buffer.from(data));
  threads.Worker = new Proxy(threads.Worker, {
    construct(Worker, [file, options], target) {
      if (typeof file !== 'string' || !TRANSPORT_THREAD.test(file)) return Reflect.construct(Worker, [file, options], target);
      const { port1: output, port2: port } = new threads.MessageChannel();
      output.on('message', print).unref();
      const flush = () => {
        for (let next; (next = threads.receiveMessageOnPort(output)); ) print(next.message);
      };
      process.nextTick(() => process.on('exit', flush)); // after the listener with which pino flushes the thread
      output.on('close', () => process.off('exit', flush));
      const workerData = { ...options.workerData, flow: { file, port } };
      return new Worker(join(__dirname, 'log_thread.cjs'), { ...options, workerData, transferList: [...(options.transferList ?? []), port] });
    },
  });
}

/** Captures pino's output, which bypasses process.stdout. It must run before the program loads. @param {import('./runner.cjs').AnyRunner} runner */
function capturePino(runner) {
  const isShared = runner.hello.together;
  captureDescriptors((fd, data, stack) => {
    const isNewLine = data.indexOf('\n') === data.length - 1 && stack.some((frame) => frame.getTypeName() === 'Pino' && frame.getFunctionName() === 'write');
    if (isNewLine || !isShared) runner.print(fd, data);
    else runner.scheduler.printOutside(fd, data);
  });
  if (isShared) captureTransports(runner);
}

module.exports = { capturePino, isLogging, isWinstonBacklog, usesWinston };
