'use strict';
// Runs one module's functions for the node that started this process, like python/runner.py.
// Requests arrive on file descriptor 3, and responses go to 4. worker/frame.go defines the layouts.

const { join } = require('node:path');
const elasticcode = require('elasticcode');
const { decodeNumbersAsText } = require('elasticcode/lib/values.cjs');
const lifecycle = require('elasticcode/lib/lifecycle.cjs');
const worker = require('elasticcode/lib/worker.cjs');
const pipe = require('./pipe.cjs');
const { Attempts } = require('./attempts.cjs');
const { Blobs } = require('./blobs.cjs');
const { Exit } = require('./call.cjs');
const { bindCall, thisCall } = require('./context.cjs');
const { reportConversions } = require('./conversions.cjs');
const { Inputs } = require('./inputs.cjs');
const { Live } = require('./live.cjs');
const { capturePino, isWinstonBacklog, usesWinston } = require('./loggers.cjs');
const { capture } = require('./printing.cjs');
const { markConsole, marked } = require('./marks.cjs');
const { Module, NOTHING } = require('./module.cjs');
const { SendTracker } = require('./sends.cjs');
const { Variables } = require('./state.cjs');
const { Strays } = require('./strays.cjs');
const { reportUncertainTags, senderOf } = require('./tags.cjs');

/**
 * @typedef {import('./call.cjs').AnyCall} Call
 * @typedef {import('./pipe.cjs').Answer} Answer
 * @typedef {import('./strays.cjs').Origin} Origin
 * @typedef {Runner} AnyRunner
 * @typedef {{module: string, file: string, paths: string[], programs?: Record<string, string>, manifest?: string, describe?: boolean, describe_classes?: boolean, state_types?: string, app_prefix?: string, blobs?: string, dir?: string, root?: string, log_marks?: boolean, checked?: boolean, strict?: boolean, together?: boolean, debug?: {port?: number}, in_place?: import('./in_place.cjs').InPlace, relay?: string, memory?: number, max_log: number, max_result: number, max_traceback: number, variables?: Record<string, string>, overrides?: import('./module.cjs').Override[], functions?: Record<string, import('./module.cjs').Signature>}} Hello
 */

/**
 * Decides when calls run, and connects them to the node. SerialScheduler runs one at a time, and ConcurrentScheduler many.
 * @typedef {object} Scheduler
 * @property {() => void} start begins to receive calls
 * @property {() => Call | undefined} current returns the call that the running code belongs to, which may have ended
 * @property {() => boolean} isIdle reports whether no call is running
 * @property {() => import('node:net').Socket} listen returns the socket through which the event loop receives frames
 * @property {(call: Call, isDone: () => boolean) => void} block receives frames without the event loop
 * @property {(call: Call, offset: number, data: Buffer) => void} print publishes a running call's output
 * @property {(fd: number, data: Buffer) => void} printOutside writes output that belongs to no running call
 * @property {(call: Call, report: Buffer) => void} progress publishes a running call's progress
 * @property {<T>(call: Call, wait: Promise<T>) => Promise<T>} lend marks a wait for another call
 * @property {(always?: boolean) => Promise<void> | undefined} [yieldTurn] lets the other running calls continue, by default only if the runner has computed for a while
 * @property {(error: Error, kind: string) => void} lost handles an error that nothing caught
 */

const exit = process.exit;

/** @param {() => any} code */
function invoke(code) {
  const value = code();
  return typeof value?.then === 'function' ? Promise.resolve(value) : value;
}

class Runner {
  /** @param {Hello} hello @param {InstanceType<typeof Module>} module */
  constructor(hello, module) {
    this.hello = hello;
    Object.assign(process.env, hello.variables);
    // Subprocesses can then require the package elasticcode. Node.js searches this path last.
    if (hello.dir) process.env.NODE_PATH = [process.env.NODE_PATH, join(__dirname, '..', 'node_modules')].filter(Boolean).join(':');
    this.live = new Live();
    this.module = module;
    this.inputs = new Inputs(hello.blobs, () => this.running());
    this.blobs = new Blobs();
    this.strays = new Strays();
    this.sends = new SendTracker(this);
    this.attempts = new Attempts();
    /** @type {InstanceType<typeof import('./ownership.cjs').Ownership> | undefined} */
    this.ownership = hello.together ? new (require('./ownership.cjs').Ownership)(this.strays.origin, Boolean(hello.checked)) : undefined;
    /** @type {Scheduler} */
    this.scheduler = this.ownership ? new (require('./concurrent.cjs').ConcurrentScheduler)(this, this.ownership) : new (require('./serial.cjs').SerialScheduler)(this);
    this.variables = new Variables(() => this.scheduler.current(), () => this.strays.origin.getStore()?.execution?.id);
    /** The plain function that was called last, and its receiver. @type {{name: string, found: [Function, any]} | undefined} */
    this.last = undefined;
    /** Loaded for the first call that has a context. @type {InstanceType<typeof import('./stateful.cjs').Stateful> | undefined} */
    this.stateful = undefined;
    this.mark = ''; // the metadata of the record that the console is writing
    if (hello.log_marks) markConsole(this);
    capture(process.stdout, (data) => this.print(1, data));
    capture(process.stderr, (data) => this.print(2, data));
    capturePino(this);
    this.sharesWinston = false;
    reportConversions(this);
    this.connectPackage();
  }

  /** Lets the package elasticcode see the running call. */
  connectPackage() {
    const { origin } = this.strays;
    worker.thisCall = () => {
      this.ownership?.check('thisCall()');
      return thisCall(this);
    };
    worker.bindCall = (code) => bindCall(this, code);
    worker.lend = (wait) => {
      const call = origin.getStore()?.call;
      return call ? this.scheduler.lend(call, wait) : wait;
    };
    worker.lineage = () => {
      const call = this.running();
      return call && { parent: call.id, tracking: call.tracking, traceparent: call.target.trace };
    };
    worker.sender = () => senderOf(this);
    worker.warnOfLostTags = () => reportUncertainTags(this);
    worker.isStrict = () => Boolean(this.hello.strict);
    worker.scope = () => origin.getStore()?.scope;
    worker.sendsUndefinedAsNull = () => {
      const { scope, execution } = origin.getStore() ?? {};
      return scope !== undefined && (!this.hello.strict || execution?.runner === '');
    };
    worker.outgoing = () => this.blobs.outgoing(this.running(), Boolean(worker.scope()?.durable));
    worker.beforeRequest = () => {
      if (origin.getStore()?.call?.isFenced) throw new elasticcode.Refused('cannot send the request: the call was interrupted or has failed; use thisCall().signal to stop its code');
      worker.scope()?.beforeRequest();
    };
    worker.checkSend = (code) => this.sends.check(code);
    worker.trackSend = (sent) => this.sends.track(sent);
    worker.outside = (code) => origin.run(undefined, code);
    Object.assign(globalThis, { elasticcode, [Symbol.for('elasticcode')]: elasticcode });
  }

  async start() {
    for (const hook of lifecycle.startHooks) await this.attempts.start(hook);
  }

  async load() {
    if (this.hello.root) process.chdir(this.hello.root);
    await this.module.load(this.hello.file, this.hello.app_prefix);
    if (this.hello.manifest || this.hello.describe) this.hello.manifest = this.module.describe(this.hello.manifest);
    else if (this.hello.describe_classes) this.hello.manifest = this.module.describeClasses();
    if (this.hello.strict && this.module.stateTypes.includes('()"') && (this.hello.manifest || this.hello.describe || this.hello.describe_classes))
      this.hello.manifest = require('./state_schemas.cjs').withArguments(this.module, this.hello.manifest ?? '');
    if (this.hello.relay) this.hello.manifest = await require('./fakes.cjs').installFakes(this.module, this.hello.relay, this.hello.manifest ?? '{}');
    await this.start();
    this.sharesWinston = Boolean(this.hello.together) && usesWinston();
    this.variables.note();
    process.exit = /** @type {any} */ (
      (/** @type {number} */ code) => {
        if (this.scheduler.isIdle() || !this.scheduler.current()) exit(code);
        throw new Exit(Number(code ?? process.exitCode ?? 0));
      }
    );
    process.on('uncaughtException', (error, kind) => this.sends.claims(error) || this.scheduler.lost(error, kind));
    pipe.writeReady(this.hello.manifest ?? '');
  }

  /** Returns the call that the running code belongs to, unless that call has ended. */
  running() {
    const call = this.scheduler.current();
    return call?.ended ? undefined : call;
  }

  /** @param {number} fd @param {Buffer} data */
  print(fd, data) {
    const call = this.running();
    if (call && !(this.sharesWinston && isWinstonBacklog())) call.print(this.mark ? marked(this.mark, data) : data);
    else this.scheduler.printOutside(fd, data); // during import, or from code that outlived its call
  }

  /** Runs a call. It awaits only promises, since most calls are synchronous. @param {Call} call @param {string} json its arguments @returns {Answer | Promise<Answer>} */
  run(call, json) {
    let routed = NOTHING;
    try {
      const { name } = call;
      if (name[0] === '@') return (this.stateful ??= new (require('./stateful.cjs').Stateful)(this)).run(call, json);
      if (name === '?index') return call.finish(require('./index_values.cjs').indexValues(this, JSON.parse(json)[0]), routed);
      if (this.last?.name !== name) this.last = { name, found: this.module.find(name) };
      const { found } = this.last;
      const bound = this.module.bind(name, this.inputs.decode(json), () => decodeNumbersAsText(json));
      routed = bound.routed;
      return call.finish(this.enter(call, call.origin, () => found[0].apply(found[1], bound.values)), routed);
    } catch (error) {
      return call.failure(error, routed);
    }
  }

  /**
   * Runs user code as part of a call. A thenable, such as a query builder, starts its work in the call's context too.
   * @param {Call} call @param {Origin} origin @param {() => any} code @param {boolean} inHooks whether the aroundCall hooks enclose it
   */
  enter(call, origin, code, inHooks = !origin.scope) {
    call.origin = origin;
    const own = this.owned(origin, code); // a hook may hide that it awaits the function
    const hooked = lifecycle.callHooks.length && inHooks;
    return this.strays.origin.run(origin, invoke, hooked ? this.owned(origin, () => lifecycle.throughHooks(thisCall(this), own)) : own);
  }

  /** Marks code as awaited by a shared call. @param {Origin} origin @param {() => any} code */
  owned({ call }, code) {
    const { ownership } = this;
    return ownership && call ? () => ownership.run(call, code, call.isTraced) : code;
  }
}

async function main() {
  process.on('SIGINT', () => {}); // a handler is not inherited by the programs that functions start
  try {
    /** @type {Hello} */
    const hello = pipe.readHello();
    if (hello.dir) process.chdir(hello.dir);
    if (hello.debug?.port) {
      process.setSourceMapsEnabled(true);
      require('node:inspector').open(hello.debug.port, '127.0.0.1');
    }
    const module = new Module(hello.module, hello.functions ?? {}, hello.programs ?? {}, hello.state_types);
    await module.prepare(hello.file, hello.paths, hello.overrides ?? [], hello.in_place);
    const runner = new Runner(hello, module);
    await runner.load();
    runner.scheduler.start();
  } catch (error) {
    pipe.writeAll(2, Buffer.from(`${error instanceof Error ? error.stack : error}\n`));
    exit(70);
  }
}

module.exports = { Runner };

if (require.main === module) void main();
