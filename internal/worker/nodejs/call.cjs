'use strict';
// The state of one attempt of a call, and the responses that it can end with.

const { performance } = require('node:perf_hooks'); // the global is a getter
const { Retry, Snooze } = require('elasticcode');
const { BadResult, encode } = require('elasticcode/lib/values.cjs');
const { Workflow } = require('elasticcode/lib/workflow.cjs');
const pipe = require('./pipe.cjs');
const { Members } = require('./batches.cjs');
const { bounded, details, failure } = require('./failures.cjs');
const { NOTHING } = require('./module.cjs');
const { Log } = require('./printing.cjs');
const { Tags } = require('./tags.cjs');

/**
 * @typedef {import('./pipe.cjs').Answer} Answer
 * @typedef {import('./strays.cjs').Origin} Origin
 * @typedef {Call} AnyCall
 */

const NONE = Buffer.alloc(0);

/** Thrown by process.exit in a function, to end only the call. */
class Exit extends Error {
  /** @param {number} code */
  constructor(code) {
    super(`exited with status ${code}`);
    this.code = code;
  }
}

/** Returns the first line of an exception's result, which says when to run the call again. @param {unknown} error */
function delayOf(error) {
  if (error instanceof Snooze) return `${Math.round(error.after * 1000)} snooze${error.pause ? ` ${error.pause}` : ''}`;
  return error instanceof Retry ? Math.round(error.after * 1000) : '';
}

class Call {
  /** Created on demand, unless the call has a context. @type {InstanceType<typeof Tags> | undefined} */
  #tags;
  snoozes = 0;
  /** Whether this is a live read that has not asked for its caller. */
  isShareable = false;
  /** Created by the first send that is a promise, or is refused. @type {InstanceType<typeof import('./sends.cjs').Sends> | undefined} */
  sends;

  /** @param {import('./runner.cjs').AnyRunner} runner @param {import('./pipe.cjs').Request} request @param {AbortController} [aborts] is otherwise created on demand */
  constructor(runner, request, aborts) {
    this.runner = runner;
    this.seq = request.seq;
    this.id = request.id;
    this.tracking = request.tracking;
    this.target = request.target;
    /** Names the function or step in messages. */
    this.name = request.target.name;
    /** The ID of the durable call, if this is one of its turns or steps. */
    this.durable = '';
    this.started = Date.now() * 1000;
    this.since = performance.now();
    /** The origin of the user code that was entered last. @type {Origin} */
    this.origin = { call: this, id: this.id };
    /** Whether the response was sent. */
    this.ended = false;
    /** Set at a time limit or cancellation. @type {Error | null} */
    this.interruption = null;
    /** Whether the API requests of its remaining code are refused. */
    this.isFenced = false;
    /** Whether asynchronous stack traces show which code it awaits. */
    this.isTraced = false;
    /** Holds the uncaught error with which the call will fail. @type {{error: unknown} | null} */
    this.uncaught = null;
    this.aborts = aborts;
    /** Ends the wait for the function's promise. It is set only during that wait. @type {((error: unknown) => void) | null} */
    this.fail = null;
    /** One for each frame that the node has yet to respond to, oldest first. @type {((body: string) => void)[] | null} */
    this.expected = null;
    /** Created by the first output. @type {InstanceType<typeof Log> | null} */
    this.log = null;
    this.isMuted = false; // during a replay
    /** The last progress report. @type {Buffer | null} */
    this.report = null;
    /** @type {Map<string, import('elasticcode/lib/files.cjs').Handle> | null} */
    this.artifacts = null;
    /** @type {InstanceType<typeof import('./inputs.cjs').Copies> | null} */
    this.copies = null;
  }

  get tags() {
    return (this.#tags ??= new Tags({}));
  }

  /** @param {import('./stateful.cjs').Context} context */
  readContext(context) {
    this.#tags = new Tags(context.step ?? context);
    this.snoozes = context.snoozes ?? 0;
  }

  get signal() {
    this.aborts ??= new AbortController();
    if (this.interruption) this.aborts.abort(this.interruption);
    return this.aborts.signal;
  }

  /** Asks the function to stop. */
  interrupt(error = new Error('interrupted: the call reached a limit or was cancelled')) {
    this.interruption ??= error;
    this.aborts?.abort(this.interruption);
    this.expected?.forEach((receive) => receive(''));
  }

  throwIfInterrupted() {
    if (this.interruption) throw this.interruption;
  }

  /** Waits until the node has responded to the frame that was just sent, or the call is interrupted. @returns {Promise<string>} the response's body */
  response() {
    return new Promise((resolve) => {
      (this.expected ??= []).push(resolve);
      if (this.interruption) resolve('');
      else this.runner.scheduler.listen().resume();
    });
  }

  /** Blocks the process until the node has responded to the frame that was just sent. */
  awaitResponse() {
    let isDone = false;
    (this.expected ??= []).push(() => (isDone = true));
    this.runner.scheduler.block(this, () => isDone);
  }

  /** Handles the node's response to the oldest frame that has none. @param {string} body */
  receive(body) {
    this.expected?.shift()?.(body);
  }

  /** Adds output to the log. @param {Buffer} data */
  print(data) {
    if (this.isMuted || !data.length) return;
    this.log ??= new Log(this.runner.hello.max_log);
    this.runner.scheduler.print(this, this.log.size, data);
    this.log.add(data);
  }

  /** Returns the response for a function's return value. @param {any} value @param {Record<string, object>} routed */
  finish(value, routed) {
    if (typeof value?.then !== 'function' && !this.sends) return this.result(value, routed);
    return this.wait(this.afterSends(value), routed, (result) => this.result(result, routed));
  }

  /** Resolves with a function's result once its sends have ended. @param {unknown} returned */
  async afterSends(returned) {
    const value = await returned;
    if (this.sends) await this.sends.finish(this);
    return value;
  }

  /**
   * Waits until a promise settles, or fail is called.
   * @template T @param {Promise<T>} value @param {Record<string, object>} routed @param {(result: T) => Answer} respond
   */
  async wait(value, routed, respond) {
    try {
      const result = await new Promise((resolve, reject) => value.then(resolve, (this.fail = reject)));
      return this.uncaught ? this.failure(this.uncaught.error, routed) : respond(result);
    } catch (error) {
      return this.failure(this.uncaught ? this.uncaught.error : error, routed);
    } finally {
      this.fail = null;
    }
  }

  /** @param {number} outcome @param {string} result @param {Buffer[]} texts @returns {Answer} */
  answer(outcome, result, texts) {
    return { outcome, result, texts, log: this.log?.take() ?? NONE, started: this.started, ended: this.started + Math.round((performance.now() - this.since) * 1000) };
  }

  /** @param {unknown} value @param {Record<string, object>} routed */
  result(value, routed) {
    const most = this.runner.hello.max_result;
    if (this.interruption) return this.failure(new Error('interrupted'), routed);
    try {
      if (value instanceof Workflow) return this.workflow(value.document);
      const outgoing = this.runner.blobs.outgoing(this, Boolean(this.origin.execution));
      const result = value instanceof Members ? value.encode(this.name, (each) => encode(each, 'result', most, outgoing)) : encode(value, 'result', most, outgoing);
      if (value instanceof Members && Buffer.byteLength(result) > most) throw new BadResult(`the results of the batch are too large (limit ${most} bytes of JSON)`);
      if (routed === NOTHING) return this.answer(pipe.OK, result, []);
      const [plugs, output] = ['plugs', 'output'].map((name) => Buffer.from(Object.keys(routed[name] ?? {}).length ? encode(routed[name], name, most, outgoing) : ''));
      const all = Buffer.byteLength(result) + plugs.length + output.length;
      if (all > most) throw new BadResult(`the call produced too much data: its result, plug values and output total ${all} bytes (limit ${most})`);
      return this.answer(pipe.OK, result, plugs.length || output.length ? [NONE, NONE, NONE, plugs, output] : []);
    } catch (error) {
      return this.failure(error, routed);
    }
  }

  /** Returns the response for a function that returned a workflow. @param {object} document */
  workflow(document) {
    const { hello, blobs } = this.runner;
    if (this.origin.scope) throw new BadResult('an actor method or durable function cannot return a workflow; submit it with call()');
    return this.answer(pipe.TREE, encode(document, 'the workflow', hello.max_result, blobs.outgoing(this, false)), []);
  }

  /** @param {unknown} error @param {Record<string, object>} routed @returns {Answer} */
  failure(error, routed) {
    const texts = failure(error, this.runner.hello.max_traceback);
    if (this.interruption) return this.answer(pipe.INTERRUPTED, '', texts);
    if (error instanceof Exit && error.code === 0) return this.result(undefined, routed);
    if (error instanceof BadResult) {
      const outcome = error.type === 'unreadable_state' ? pipe.STALLED : pipe.BAD_RESULT;
      return this.answer(outcome, error.misfit && `\n\n{"misfit":"${error.misfit}"}`, [Buffer.from(error.type), bounded(`${this.name}: ${error.message}`, 4096)]);
    }
    return this.answer(pipe.EXCEPTION, `${delayOf(error)}\n\n${JSON.stringify(details(error))}`, texts); // the second line has the arguments of a Python exception
  }

  /** Sends the response. @param {Answer} answer @param {boolean} next whether the next call starts */
  end(answer, next) {
    this.ended = true;
    this.runner.inputs.release(this);
    if (this.report) pipe.writeProgress(this.seq, this.report);
    if (this.isShareable) pipe.writeShareable(this.seq);
    if (answer.changes) pipe.writeChanges(this.seq, answer.changes);
    pipe.writeAnswer(this.seq, answer, next);
  }
}

module.exports = { Call, Exit };
