'use strict';
// The state of one round of a durable call: its requests, timers and waits for events.
// Stored journals depend on these rules, which docs/internals/worker-protocol.md specifies.

const { AsyncResource } = require('node:async_hooks');
const { createHash } = require('node:crypto');
const { Cancelled, Refused, remoteError } = require('elasticcode/lib/errors.cjs');
const { BLOB_PATH, STORED_URL } = require('elasticcode/lib/tags.cjs');
const { BadResult, decode } = require('elasticcode/lib/values.cjs');
const { Answers } = require('./answers.cjs');
const { Branches } = require('./branches.cjs');
const { bounded } = require('./failures.cjs');
const { Site, Wait } = require('./pending.cjs');
const { Races } = require('./races.cjs');
const { Replies } = require('./replies.cjs');
const { Sends } = require('./sends.cjs');
const { Shields, current, protects } = require('./shields.cjs');
const { Tags } = require('./tags.cjs');
const { Timers } = require('./timers.cjs');
const { shown, topicOf } = require('./topics.cjs');
const { Transaction } = require('./transaction.cjs');

/**
 * @typedef {import('./transaction.cjs').Request} Request
 * @typedef {{kind: string, number: number, time?: number, request?: number, state?: string, value?: unknown, error?: import('elasticcode/lib/errors.cjs').Failure, event?: string, match?: string, order?: number, reason?: string, ask?: string, question_hash?: string, ask_again?: boolean}} Input
 * @typedef {InstanceType<typeof Wait>} AnyWait
 * @typedef {InstanceType<typeof import('./races.cjs').Loser>} Loser
 * @typedef {(value: any) => unknown} Convert
 * @typedef {(enter: (code: () => unknown) => unknown) => unknown} Closure passes a step's code to enter, in the asynchronous context of its step()
 */

// The limits on the items of one turn.
const MAX_ITEMS = 4096;
const MAX_ITEM_BYTES = 256 << 10;

const RUNNER = ', runner 2'; // follows the runtime of a round that has started at feature level 16 or later

const MAX_REJECTION = 4096; // bytes of the reason why an answer is skipped

/** Orders strings by code point. JavaScript compares UTF-16 units, which differs above U+D7FF. @param {string} a @param {string} b */
const byCodePoint = (a, b) => (/[\uD800-\uFFFF]/.test(a + b) ? Buffer.compare(Buffer.from(a), Buffer.from(b)) : a < b ? -1 : 1);

/** @param {any} value decoded JSON @returns {string} */
function sorted(value) {
  if (typeof value === 'bigint') return String(value);
  if (value === null || typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(sorted)}]`;
  // The call in a handle can differ between replays.
  if (typeof value['$flow.blob'] === 'string') value['$flow.blob'] = value['$flow.blob'].replace(STORED_URL, `${BLOB_PATH}$2`);
  return `{${Object.keys(value).sort(byCodePoint).map((name) => `${JSON.stringify(name)}:${sorted(value[name])}`)}}`;
}

const canonical = (/** @type {string} */ json) => (json.includes('":') ? sorted(decode(json, false)) : json);

const cancellation = (/** @type {string | undefined} */ reason) => remoteError({ type: 'cancelled', message: reason || 'cancelled' });

/** A request of a durable call: a call, a workflow, a step, an answer, a message or a cancellation. */
class Child extends Wait {
  number = 0; // assigned when the request is sent
  digest = '';
  ordinal = 0;
  cancelled = false; // a cancellation of this request exists
  /** Replaces the outcome for the current waiters, because the call was cancelled while they waited. @type {Error | null} */
  interruption = null;
  defers = false; // if it finishes despite that cancellation, its waiters get the result
  /** The child that this request answers. @type {Child | undefined} */
  receiver;
  /** Restores a step's result from its JSON. @type {Convert | undefined} */
  returns;

  /** @param {Request} request @param {Child | null} cancels */
  constructor(request, cancels) {
    super();
    this.request = request;
    this.cancels = cancels;
  }

  /** Returns the outcome for a result. @param {unknown} value @returns {{value?: unknown, error?: any}} */
  restore(value) {
    try {
      return { value: this.returns ? this.returns(value) : value };
    } catch (error) {
      return { error };
    }
  }
}

class Execution extends Transaction {
  durable = this;
  time = 0; // of the running turn, in Unix microseconds
  shouldContinue = false;
  salt = ''; // the secret of uuid() in hex; empty in a round with the rules of 0.7.0
  replaying = false; // the running turn is a recorded one
  id = ''; // of the call
  recordedId = ''; // what the running turn sees instead of that ID
  running = false; // a turn is running, and the function has not ended
  cancelled = false;
  /** The cancellation that the function has received. @type {Error | undefined} */
  cancellation;
  /** Only a declared function has one. @type {InstanceType<typeof import('./signal.cjs').DurableSignal> | undefined} */
  signal;
  ticked = false; // the function has called process.nextTick
  timers = new Timers();
  shields = new Shields();
  replies = new Replies();
  answers = new Answers();
  branches = new Branches();
  sends = new Sends(); // of the running turn
  tags = new Tags({}, true);
  /** What the callers of shield() await, until its code has ended. @type {Set<AnyWait>} */
  shielded = new Set();
  /** The children that the call's cancellation has cancelled, until they end. From version 3 on. @type {Set<Child>} */
  stopping = new Set();
  /** These deliver the cancellation to the function, once no child is stopping. @type {(() => void)[]} */
  interruptions = [];
  /** The input that has cancelled the call. @type {Input | undefined} */
  cancelInput;
  /** A cancellation that must be delivered again, because a child has finished first. @type {Error | null} */
  deferred = null;
  /** By digest and ordinal, oldest first. @type {Map<string, Child>} */
  unsent = new Map();
  /** The requests that have no outcome yet, by number. @type {Map<number, Child>} */
  open = new Map();
  /** The steps that have no outcome yet. @type {Map<Child, Closure>} */
  steps = new Map();
  /** Those of this turn, as JSON. @type {string[]} */
  items = [];
  itemBytes = 0;
  /** @type {Child[]} */
  failed = [];
  /** The open sleeps and waits for events, oldest first. @type {Map<AnyWait, {timer?: import('./timers.cjs').Timer, event?: string, match?: string, lookback?: number, since: number, phase: number, expire: () => void, question?: string, hash?: string, schema?: () => string | undefined, replies?: boolean, parse?: Convert}>} */
  waits = new Map();
  /** The open waits for events that began in this turn. @type {Set<AnyWait>} */
  newWaits = new Set();
  /** The open waits for events that have lost a race. @type {Map<AnyWait, Loser>} */
  losers = new Map();
  /** The losers whose topic the function has awaited with another wait. @type {Set<AnyWait>} */
  replaced = new Set();
  /** The losers that receive no answers, and do not time out. @type {Set<AnyWait>} */
  paused = new Set();
  /** The answers that losers have received, until the function returns to those losers. @type {{topic: string, loser: Loser, reads: number}[]} */
  taken = [];
  /** Inputs that nothing has consumed: answers by topic, and under null a cancellation. @type {Map<string | null, Input[]>} */
  unread = new Map();
  /** Counts for each digest, and for each kind of random value. @type {Map<string, number>} */
  counters = new Map();
  /** @type {{args: string} | null} */
  continuation = null;
  /** The first forbidden I/O. @type {{what: string, line: string} | null} */
  forbidden = null;

  /** @param {import('./call.cjs').AnyCall} call @param {any} actor @param {string | undefined} actorId @param {string} seed @param {number} version of the replay rules @param {string} [runtime] of the turn, whose suffix selects the rules for races, refused sends and UUIDs */
  constructor(call, actor, actorId, seed, version, runtime) {
    super(actor, actorId);
    /** The turn or step that runs the function, or else the last one that did. */
    this.call = call;
    this.seed = seed;
    this.rewinds = 0;
    this.version = version;
    this.commitsAnswers = version >= 2;
    this.runner = runtime?.endsWith(RUNNER) ? RUNNER : '';
    this.races = this.runner && version >= 3 ? new Races() : undefined;
  }

  /** @param {Request} request */
  submit(request) {
    this.checkChange();
    const { kind, tree, target, args, routing_key: routingKey = '' } = request;
    const head = tree ? `workflow\n${canonical(tree)}` : kind === 'publish' ? `publish\n${target}\n${routingKey}` : `call\n${target}`;
    const child = this.add(new Child(request, null), `${head}\n${canonical(args)}`);
    const pending = child.pending(() => this.cancel(child));
    this.submitted.set(pending, child);
    return pending;
  }

  /** @param {Request} request @param {object} [to] a value of submit() */
  answer(request, to) {
    this.checkChange();
    const { kind, target, event, match, path = '', refusal = null, tags = [], args } = request;
    const child = new Child(request, null);
    const receiver = (child.receiver = this.requestOf(to));
    const details = JSON.stringify([event, path, refusal, [...tags].sort(byCodePoint), ...(match ? [match] : [])]);
    this.add(child, `${kind}\n${receiver ? `${receiver.digest}\n${receiver.ordinal}` : target}\n${details}\n${canonical(args)}`);
    return child.pending(() => this.cancel(child));
  }

  /** @param {string} name @param {() => unknown} code @param {Partial<Request>} options @param {Convert} [returns] */
  step(name, code, options, returns) {
    this.checkChange();
    this.requireVersion2('step');
    const child = this.add(new Child({ kind: 'step', target: name, ...options, args: '' }, null), `step\n${name}`);
    child.returns = returns && AsyncResource.bind(returns);
    const context = new AsyncResource('FlowStep'); // AsyncResource.bind() is several times slower
    if (this.running) this.steps.set(child, (enter) => context.runInAsyncScope(enter, undefined, code));
    return child.pending(() => this.cancel(child));
  }

  /** Returns the code of an open step. @param {number} number */
  closure(number) {
    const child = this.open.get(number);
    return child && this.steps.get(child);
  }

  /** Adds an item to the turn. A replay only applies the limits, so that it throws the same errors. @param {number} size @param {() => string} send returns its JSON */
  emit(size, send) {
    this.checkChange();
    this.requireVersion2('emit');
    if (!this.running) return;
    const [count, bytes] = [this.items.length + 1, this.itemBytes + size];
    if (count > MAX_ITEMS || bytes > MAX_ITEM_BYTES)
      throw new BadResult(`the function emitted too much between two waits: ${count} items with ${bytes} bytes of JSON (limit ${MAX_ITEMS} items and ${MAX_ITEM_BYTES} bytes); emit them from a step instead`);
    this.items.push(this.replaying ? '' : send());
    this.itemBytes = bytes;
  }

  /** @param {string} name */
  requireVersion2(name) {
    if (this.version < 2) throw new Refused(`upgrade required: ${name}() works only in a call that has started, or continued as new, after all nodes were upgraded`);
  }

  /** @param {Child} child */
  cancel(child) {
    if (child.outcome || child.cancelled) return;
    child.cancelled = true;
    this.add(new Child({ args: '' }, child), `cancel\n${child.digest}\n${child.ordinal}`);
  }

  /** @param {Child} child @param {string} identity */
  add(child, identity) {
    if (!this.running) return child; // leftover code of a function that has ended or stalled
    child.digest = createHash('sha256').update(identity).digest('hex').slice(0, 32);
    child.ordinal = this.count(child.digest);
    this.unsent.set(`${child.digest} ${child.ordinal}`, child);
    return child;
  }

  /** @param {string} name */
  count(name) {
    const n = this.counters.get(name) ?? 0;
    this.counters.set(name, n + 1);
    return n;
  }

  /** @param {number} duration */
  sleep(duration) {
    return this.wait(undefined, duration, () => ({}));
  }

  /** @param {string} name @param {number} [timeout] @param {string} [question] JSON @param {(value: any) => unknown} [reply] @param {Convert} [parse] @param {() => string | undefined} [schema] @param {{match: string, lookback?: number}} [matched] */
  event(name, timeout, question, reply, parse, schema, matched) {
    if (matched) this.requireVersion2('a match in event');
    const expired = () => ({ error: remoteError({ type: 'timeout', message: `no answer to ${shown(topicOf({ event: name, ...matched }))} within ${(timeout ?? 0) / 1000} s` }) });
    const hash = question && createHash('sha256').update(canonical(question)).digest('hex').slice(0, 16);
    const received = this.wait(name, timeout, expired, { ...matched, question, hash, schema, replies: reply && true, parse: parse && AsyncResource.bind(parse) });
    if (!reply) return this.shields.markEvent(received);
    const handled = received.then((input) => this.replies.handle(input, reply, (error) => this.cancelled && error instanceof Cancelled));
    handled.catch(() => {}); // like every wait, it is not an unhandled rejection
    return Object.assign(handled, { cancel: received.cancel });
  }

  /** Returns the open sleeps and waits for events, without the paused ones. */
  activeWaits() {
    return [...this.waits].filter(([wait]) => !this.paused.has(wait));
  }

  /** Returns the topics that have an active wait. */
  awaitedTopics() {
    return new Set(this.activeWaits().map(([, details]) => topicOf(details)).filter(Boolean));
  }

  /**
   * Pauses the losers that no code follows or that another wait has replaced, and resumes those that are awaited again.
   * All of the function must be waiting.
   * @returns {{line: string, reason: string} | undefined} why the call must stall
   */
  reviewWaits() {
    const { races } = this;
    if (!races) return undefined;
    races.phase++;
    if (!races.hasEnded) return undefined;
    /** @type {Map<AnyWait, Loser>} */
    const losers = new Map();
    /** @type {Map<string, AnyWait>} */
    const awaited = new Map();
    for (const [wait, details] of this.waits) {
      const loser = details.event && !this.shields.end && races.loserOf(wait, details.phase);
      if (loser) losers.set(wait, loser);
      else if (details.event) awaited.set(topicOf(details), wait);
    }
    this.replaced = new Set([...losers.keys()].filter((wait) => this.replaced.has(wait) || awaited.has(topicOf(this.waits.get(wait) ?? {}))));
    // If nothing else can resume the function, it must be waiting for the code of a loser.
    if (losers.size && ![...this.waits.keys(), ...this.open.values(), ...this.unsent.values()].some((wait) => wait.waiters.length && !losers.has(wait))) losers.clear();
    const paused = new Set([...losers].filter(([wait, loser]) => this.replaced.has(wait) || !loser.hasCode()).map(([wait]) => wait));
    for (const [wait, details] of this.waits) {
      const { timer } = details;
      if (paused.has(wait) && timer) timer.fire = null;
      if (paused.has(wait) || !this.paused.has(wait)) continue;
      this.newWaits.add(wait);
      if (timer) details.timer = this.timers.add(timer.deadline, wait.site, details.expire);
    }
    [this.losers, this.paused] = [losers, paused];
    return this.missedAnswer(awaited);
  }

  /** Finds a wait whose answer the function may have missed, because a loser has received it. @param {Map<string, AnyWait>} awaited by topic */
  missedAnswer(awaited) {
    this.taken = this.shields.end ? [] : this.taken.filter(({ loser, reads }) => loser.reads() === reads);
    const missed = this.taken.find(({ topic }) => awaited.has(topic));
    if (!missed) return undefined;
    const reason = `the function waits for ${shown(missed.topic)} again, but a wait that had lost a race has taken an answer (${missed.loser.wait.site})`;
    return { line: String(awaited.get(missed.topic)?.site), reason: `${reason}; cancel() the event after the race, or race shield(() => listener) if it must keep that answer` };
  }

  /** Returns an answer with its parsed value. If it does not fit, it is logged and skipped. @param {Input} input @param {Convert} [parse] @param {string} [hash] of the wait's question */
  parsed(input, parse, hash) {
    try {
      if (this.answers.isStale(input, hash)) throw new Error('the question has changed since it was answered');
      const answer = !parse || input.error ? input : { ...input, value: parse(input.value ?? null) };
      this.answers.accept(input, hash);
      return answer;
    } catch (error) {
      const reason = `${error instanceof Error ? error.message : error}`;
      const message = String(bounded(`the answer to ${input.event} does not fit the event: ${reason}`, MAX_REJECTION));
      this.answers.reject(input, reason);
      this.replies.discard(input.number, reason);
      console.warn(`skipped an answer: ${message}`);
      if (input.ask) this.replies.reject(input.ask, message);
      return undefined;
    }
  }

  /** Returns the outcome of a wait that consumes an answer. A wait with a handler gets the whole input. @param {Input} input @param {boolean} [hasHandler] */
  consume(input, hasHandler = false) {
    const { ask, error, value = null } = input;
    this.replies.consume(ask, hasHandler);
    return error ? { error: remoteError(error) } : { value: hasHandler ? input : value };
  }

  /** @param {string | undefined} event @param {number | undefined} duration @param {() => {error?: Error}} expired @param {{match?: string, lookback?: number, question?: string, hash?: string, schema?: () => string | undefined, replies?: boolean, parse?: Convert}} [details] */
  wait(event, duration, expired, details = {}) {
    const wait = new Wait();
    const unread = event && this.running ? this.unread.get(topicOf({ event, match: details.match })) : undefined;
    let early;
    while (!early && unread?.length) early = this.parsed(/** @type {Input} */ (unread.shift()), details.parse, details.hash);
    if (early) wait.settle(this.consume(early, details.replies));
    else if (duration !== undefined && duration <= 0 && !(event && this.version >= 2)) wait.settle(expired());
    else if (this.running) {
      // The rounding to nanoseconds removes the error of binary fractions, as in 0.1 * 3.
      const deadline = duration !== undefined && this.time + (duration > 0 ? Math.max(1, Math.ceil(Math.round(duration * 1e6) / 1000)) : 0);
      if (event) this.newWaits.add(wait);
      const expire = () => this.close(wait, expired());
      this.waits.set(wait, { ...details, event, since: this.time, phase: this.races?.phase ?? 0, expire, timer: deadline ? this.timers.add(deadline, wait.site, expire) : undefined });
    }
    return wait.pending(() => this.close(wait, { error: cancellation('') }));
  }

  /** @param {() => unknown} code */
  shield(code) {
    this.requireVersion2('shield');
    const wait = new Wait();
    this.shielded.add(wait);
    this.shields.run(code, (outcome) => {
      this.shielded.delete(wait);
      if (this.running) wait.settle(outcome);
    });
    return wait.pending(() => this.abandon(wait, cancellation('')));
  }

  /** @param {Iterable<unknown>} members */
  async settle(members) {
    const earlier = this.cancellation; // a function receives its cancellation only once
    const outcomes = await Promise.allSettled(members);
    if (this.cancellation !== earlier && !protects(current.getStore())) throw this.cancellation;
    return outcomes;
  }

  /** Interrupts the current waiters of a shield. Awaiting it again returns its outcome. @param {AnyWait} wait @param {Error} error */
  abandon(wait, error) {
    for (const { reject } of wait.waiters.splice(0)) reject(error);
  }

  /** Ends an open sleep or wait for an event. @param {AnyWait} wait @param {{value?: unknown, error?: Error}} outcome */
  close(wait, outcome) {
    if (this.withdraw(wait)) wait.settle(outcome);
  }

  /** Keeps timers and answers from ending a wait, and reports whether it was open. @param {AnyWait} wait */
  withdraw(wait) {
    const timer = this.waits.get(wait)?.timer;
    if (timer) timer.fire = null;
    this.newWaits.delete(wait);
    return this.waits.delete(wait);
  }

  now() {
    return this.time;
  }

  /** Returns the next 32 pseudorandom bytes for a purpose. @param {string} purpose */
  derive(purpose) {
    const n = Buffer.alloc(8);
    n.writeUIntBE(this.count(purpose), 2, 6);
    // The seed is no secret, because it is the call's key, and follows from its ID.
    const salt = purpose === 'uuid' ? this.salt : '';
    return createHash('sha256').update(this.seed + salt, 'hex').update(purpose).update(n).digest();
  }

  /** @param {string} name */
  patched(name) {
    return this.branches.decide(name);
  }

  /** @param {string} args */
  continueAsNew(args) {
    return (this.continuation = { args });
  }

  /** Stalls the turn, because the function started work that a replay cannot repeat. @param {string} what */
  forbid(what) {
    this.forbidden ??= { what, line: String(new Site()) };
  }

  /** Stops the function's remaining code, after it has returned or thrown. The call ends after its open steps. */
  stop() {
    for (const child of this.steps.keys()) this.cancel(child);
    this.running = false;
    this.timers.clear();
    this.waits.clear();
    this.replies.abandon();
  }

  /** @param {Input} input */
  deliver(input) {
    if (input.kind === 'outcome') return this.complete(input);
    if (input.kind === 'cancel' && this.running && !this.shields.end) return this.interrupt(cancellation(input.reason), input);
    const name = input.kind === 'event' ? topicOf(input) : null;
    for (const [wait, { event, match, replies, parse, hash }] of this.waits) {
      if (topicOf({ event, match }) !== name || this.paused.has(wait)) continue;
      const [answer, loser] = [this.parsed(input, parse, hash), this.losers.get(wait)];
      if (answer && loser) this.taken.push({ topic: topicOf(input), loser, reads: loser.reads() });
      return answer ? this.close(wait, this.consume(answer, replies)) : void this.newWaits.add(wait); // it needs another answer
    }
    if (!this.unread.get(name)?.push(input)) this.unread.set(name, [input]);
  }

  /** @param {Input} input */
  complete({ request = 0, state = '', value = null, error }) {
    const child = this.open.get(request);
    if (!child) return;
    this.open.delete(request);
    this.steps.delete(child);
    if (state === 'FAILED' || state === 'EXPIRED') this.failed.push(child);
    const failure = state === 'CANCELLED' ? { ...error, type: 'cancelled' } : { type: state.toLowerCase(), ...error };
    child.outcome = state === 'FINISHED' ? child.restore(value) : { error: Object.defineProperty(remoteError(failure), REQUEST, { value: request }) };
    if (state !== 'FINISHED' && this.version < 3) Reflect.deleteProperty(Object(child.outcome.error), 'code'); // its earlier turns saw none
    if (!this.running) return;
    if (child.defers && state === 'FINISHED' && !this.signal?.isRead) {
      // Nothing has observed the cancellation yet, so the function can receive it after this result.
      this.stopping.delete(child);
      [this.deferred, this.cancellation, this.cancelled] = [child.interruption, undefined, false];
      this.signal?.reset();
    } else if (child.interruption) {
      this.stopping.delete(child);
      this.interruptWaiters(child, child.interruption);
      this.resumeInterrupted();
    }
    child.wake();
  }

  /** Delivers a deferred cancellation, and reports whether there was one. All of the function must be waiting. */
  interruptAgain() {
    const { deferred, cancelInput } = this;
    if (!deferred || !cancelInput) return false;
    this.deferred = null;
    if (this.running && !this.shields.end) this.interrupt(deferred);
    else this.unread.set(null, [cancelInput]);
    return true;
  }

  /**
   * Cancels everything that the function awaits outside a shield. The waiters resume when the children have ended.
   * @param {Error} error @param {Input} [input] of a cancellation that has not been deferred
   */
  interrupt(error, input) {
    this.cancelInput ??= input;
    this.cancelled = true;
    this.cancellation = error;
    for (const child of [...this.open.values(), ...this.unsent.values()]) {
      if (!child.interruptible() || child.request.kind === 'publish') continue;
      child.interruption = error;
      child.defers ||= Boolean(input && this.runner && this.version >= 3);
      if (this.version >= 3 && !child.request.kind?.startsWith('answer')) this.stopping.add(child); // an answer has no outcome
      this.cancel(child);
    }
    for (const wait of [...this.waits.keys()]) if (wait.interruptible() && this.withdraw(wait)) this.interruptions.push(() => wait.settle({ error }));
    for (const wait of this.shielded) if (wait.interruptible()) this.interruptWaiters(wait, error);
    this.signal?.abort(error); // last, so that the calls of its listeners are not cancelled
    this.resumeInterrupted();
  }

  /** @param {AnyWait} wait @param {Error} error */
  interruptWaiters(wait, error) {
    for (const { reject } of wait.waiters.splice(0)) this.interruptions.push(() => reject(error));
  }

  resumeInterrupted() {
    if (!this.stopping.size) for (const resume of this.interruptions.splice(0)) resume();
  }
}

/** The property of an error that holds the number of the request that failed. */
const REQUEST = Symbol('request');

module.exports = { Child, Execution, REQUEST };
