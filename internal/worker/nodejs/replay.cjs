'use strict';
// Runs and replays the turns of a durable call, as docs/internals/worker-protocol.md specifies.
// Stored journals depend on these rules, so a change needs a new VERSION.

const { randomBytes } = require('node:crypto');
const { Cancelled, Snooze } = require('elasticcode/lib/errors.cjs');
const { BadResult } = require('elasticcode/lib/values.cjs');
const { REQUEST } = require('./execution.cjs');
const { Sends } = require('./sends.cjs');
const { changedMatch, topicOf } = require('./topics.cjs');
const { MAX_REQUESTS, requestJSON, sizeOf } = require('./transaction.cjs');

const VERSION = 3; // the latest; a round keeps the version that it started with
const RUNTIME = `node ${parseInt(process.versions.node)}`;
const REFUSAL_PATCH = 'flow: uncaught refusal'; // records the failure after a refusal that nothing catches, so that a replay repeats it
const MAX_TURN_BYTES = 256 << 10; // of the arguments that one turn sends
const MAX_AWAITS = 256;
const MAX_WAITS = 32; // MaxWaits of package messages

/**
 * @typedef {InstanceType<typeof import('./execution.cjs').Child>} Child
 * @typedef {{kind: string, number: number, target?: string, digest: string, ordinal?: number, line?: string}} RecordedRequest
 * @typedef {{number: number, time: number, inputs?: import('./execution.cjs').Input[], should_continue?: boolean, call_id?: string, unread_answers?: boolean, next_answer?: number, deadline?: number, more?: boolean, last?: boolean, attempt?: number, patches?: string[], records_patches?: boolean, accepted?: number[], discarded?: number[], ask_again?: boolean, lists_awaited?: boolean, awaited?: string[], runtime?: string, salt?: string, requests?: RecordedRequest[]}} Turn
 * @typedef {{state: 'suspended' | 'continued' | 'finished' | 'failed' | 'cancelled', members: string[], value?: unknown}} Ending value is the result or the error
 */

/** A call cannot continue with this code. */
class Stall extends Error {
  /** @param {string} type @param {string} message */
  constructor(type, message) {
    super(message);
    this.type = type;
  }
}

/** Returns a recorded runtime without its runner. @param {string} runtime */
const languageOf = (runtime) => runtime.split(',')[0];

/** Resolves when the microtask queue is empty. A tick that a microtask schedules runs after all other microtasks. */
async function idle() {
  await null;
  await new Promise((resolve) => process.nextTick(resolve));
}

/** @param {{kind?: string, target?: string, event?: string}} request */
const label = ({ kind, target, event }) => (event ? `an ${kind === 'ask' ? 'ask' : 'answer'} for the event ${event}` : kind === 'step' ? `the step ${target}` : kind === 'publish' ? `a message to the topic ${target}` : target) ?? (kind === 'cancel' ? 'a cancellation' : 'a workflow');

/** @param {Child} child */
const labelOf = (child) => label(child.cancels ? { kind: 'cancel' } : child.request);

/** @param {Child} child */
const lineOf = (child) => String(child.site) || String(child.cancels?.site ?? '');

/** Returns the number of the request whose failure is, or has caused, an error. @param {unknown} thrown @returns {number} */
function requestOf(thrown) {
  const errors = new Set([thrown]);
  for (const error of errors) {
    if (!(error instanceof Error)) continue;
    if (REQUEST in error) return Reflect.get(error, REQUEST);
    for (const related of [error.cause, ...(error instanceof AggregateError ? error.errors : [])]) errors.add(related);
  }
  return 0;
}

/** Sorts inputs by time. From version 3 on, answers of the same time are in the order of their arrival. @param {import('./execution.cjs').Input[]} inputs @param {number} version */
function inOrder(inputs, version) {
  inputs.sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
  if (version < 3) return inputs;
  const answers = inputs.filter((input) => input.event).sort((a, b) => (a.time ?? 0) - (b.time ?? 0) || (a.order ?? 0) - (b.order ?? 0));
  let next = 0;
  return inputs.map((input) => (input.event ? answers[next++] : input));
}

/** The running function of one round. It cannot be used after a Stall. */
class Coroutine {
  number = 0; // of the last turn
  ran = 0; // the attempt that ran the last turn, which may not have committed; 0 if that turn was replayed
  partial = 0; // the attempt of a turn that is still replaying
  lastRequest = 0;
  /** The requests of the last new turn. @type {Child[]} */
  taken = [];
  /** Received, but not delivered yet. @type {import('./execution.cjs').Input[]} */
  inputs = [];
  postponed = false; // the last turn ended before an input that an older answer may precede
  /** @type {{value: unknown, threw: boolean} | null} */
  end = null;
  isRefused = false; // the function ends with a refusal that it has not caught

  /** @param {InstanceType<typeof import('./execution.cjs').Execution>} execution @param {string} file @param {() => Promise<unknown>} start */
  constructor(execution, file, start) {
    this.execution = execution;
    this.file = file;
    this.start = start;
  }

  /** Runs a new turn. @param {Turn} turn @returns {Promise<Ending>} */
  async run(turn) {
    const { execution } = this;
    execution.replaying = false;
    const problem = execution.answers.replayProblem(turn, () => this.unansweredTopics());
    if (problem) throw this.stall('mismatch', '', problem);
    await this.advance(turn);
    const members = [`"runtime":"${RUNTIME}${execution.runner}","version":${execution.version}`, ...execution.replies.members(), ...execution.branches.members(), ...execution.answers.members()];
    if (execution.salt && !turn.salt) members.push(`"salt":"${execution.salt}${randomBytes(16).toString('hex')}"`);
    if (execution.items.length) members.push(`"items":[${execution.items.splice(0)}]`);
    const requests = this.take();
    if (requests.length) members.push(`"requests":[${requests}]`);
    if (execution.unsent.size) members.push('"more":true');
    else if (this.end && !execution.steps.size) return this.ending(this.end, members);
    const awaits = [];
    for (const [wait, { event, match, lookback, since, timer, question, hash, schema, replies }] of this.unanswered().slice(0, MAX_AWAITS)) {
      const text = JSON.stringify({ event, match, lookback, since, until: timer?.deadline, line: String(wait.site), replies, schema: schema?.(), question_hash: hash });
      awaits.push(question ? `${text.slice(0, -1)},"question":${question}}` : text);
    }
    const waits = [];
    for (const child of execution.open.values()) if (child.waiters.length && waits.push(child.number) === MAX_WAITS) break;
    members.push(`"awaits":[${awaits}]`, JSON.stringify({ deadline: this.deadline(), waits, line: this.line() }).slice(1, -1));
    return { state: 'suspended', members };
  }

  /** Returns what a journal would record of the last new turn's decisions. */
  decisions() {
    const requests = this.taken.map((child) => {
      const { request, number, digest, ordinal, cancels } = child;
      return { ...request, kind: cancels ? 'cancel' : (request.kind ?? 'call'), number, digest, ordinal, line: lineOf(child) };
    });
    return { requests, deadline: this.deadline(), more: this.execution.unsent.size > 0, last: Boolean(this.end), patches: this.execution.branches.added };
  }

  /** Runs a recorded turn, and throws a Stall unless the function decides as it did then. @param {Turn} turn */
  async replay(turn) {
    const { unsent, timers, steps } = this.execution;
    this.execution.replaying = true;
    this.ran = 0;
    await this.advance(turn);
    let missing;
    for (const recorded of turn.requests ?? []) {
      const identity = `${recorded.digest} ${recorded.ordinal ?? 0}`;
      const child = unsent.get(identity);
      if (child) this.sent(identity, child, recorded.number);
      else missing ??= recorded;
    }
    if (missing || (unsent.size && !turn.more)) throw this.otherRequests(missing);
    if (this.end && !steps.size && !turn.more && !turn.last) throw this.mismatch('', 'the function ended during replay, but the original run was still waiting at this point');
    const { deadline = 0 } = turn;
    if (deadline === this.deadline() || deadline < 0) return;
    const [now, then] = [this.deadline(), deadline].map((time) => (time ? `${(time - turn.time) / 1e6} s` : 'none'));
    throw this.mismatch(String(timers.next()?.site ?? ''), `a sleep or timeout changed when the function was resumed: the time left is ${now}, but was ${then} in the original run`);
  }

  /** @param {Turn} turn */
  async advance(turn) {
    const { execution } = this;
    const first = this.number === 0;
    this.number = turn.number;
    Object.assign(execution, { time: turn.time, shouldContinue: turn.should_continue ?? false, recordedId: turn.call_id ?? '', running: !this.end, items: [], itemBytes: 0 });
    execution.newWaits.clear();
    if (execution.sends.refusals.size) execution.sends = new Sends();
    execution.tags.beginTurn();
    execution.branches.begin(turn, execution.replaying);
    execution.answers.begin(turn, execution.replaying);
    execution.replies.clear();
    this.inputs.push(...(turn.inputs ?? []));
    if (execution.version >= 2 && this.inputs.length > 1) this.inputs = inOrder(this.inputs, execution.version);
    this.postponed = false;
    try {
      if (first) {
        const ends = (/** @type {boolean} */ threw) => (/** @type {unknown} */ value) => this.isRefused || this.conclude(value, threw);
        this.start().then(ends(false), ends(true));
        await this.settle();
      }
      while (this.next(turn)) await this.settle();
      if (execution.sends.refusals.size) await this.checkRefusals();
    } finally {
      execution.running = false;
    }
    if (execution.answers.conflict) throw this.stall('mismatch', '', execution.answers.conflict);
    const lost = turn.accepted && execution.answers.lostMatch([this.inputs, ...execution.unread.values()].flat(), [...execution.waits.values()]);
    if (lost) throw this.mismatch('', lost);
    if (this.end?.threw && this.end.value instanceof Snooze) throw this.stall('forbidden_io', '', 'Snooze cannot be used in a durable function; use sleep(), or snooze in a step');
    if (!this.end && !this.awaited()) execution.forbid('wait for anything but calls, sleeps and events');
    this.checkAllowed();
  }

  /** Ends the function after its shields. @param {unknown} value @param {boolean} threw */
  conclude(value, threw) {
    const { execution } = this;
    execution.shields.after(threw || execution.version < 3, () => {
      if (!execution.running) return execution.forbid('continue between turns');
      this.end = { value, threw };
      execution.stop();
    });
  }

  /** Ends the function with a refusal that the turn has not caught, as if it had thrown it. */
  async checkRefusals() {
    const { execution } = this;
    if (this.isRefused || !execution.branches.allows(REFUSAL_PATCH, Boolean(execution.runner))) return;
    execution.running = false; // the callbacks of loggers may run meanwhile
    const uncaught = await execution.sends.endTurn(execution.call);
    execution.forbidden = null; // Node.js and the program's listeners use timers to report a rejection
    if (!uncaught) return;
    this.isRefused = true;
    execution.branches.record(REFUSAL_PATCH);
    if (this.end) return void (this.end = { value: uncaught.error, threw: true });
    execution.running = true;
    this.conclude(uncaught.error, true);
    await this.settle();
  }

  /** Fires the next timer or delivers the next input. Returns false if the turn has ended. @param {Turn} turn */
  next(turn) {
    const { execution, inputs } = this;
    const { version } = execution;
    if (execution.interruptAgain()) return true;
    /** @type {Set<string> | undefined} */
    let topics;
    // From version 3 on, an answer stays in the queue until it is awaited.
    const index = inputs.findIndex((input) => version < 3 || !input.event || (topics ??= execution.awaitedTopics()).has(topicOf(input)));
    const time = inputs[index]?.time ?? 0;
    const until = index < 0 ? turn.time : time - (version >= 2 ? 1 : 0); // an input wins a tie
    const deadline = this.deadline();
    if (deadline && deadline <= until) {
      if (this.mayLackAnswer(turn, deadline)) return false;
      execution.timers.fire();
      return true;
    }
    if (index < 0) return false;
    this.postponed = version >= 3 && this.mayLackAnswer(turn, time) && execution.awaitedTopics().size > 0;
    if (!this.postponed) execution.deliver(inputs.splice(index, 1)[0]);
    return !this.postponed;
  }

  /** Reports whether the next turn may receive an answer that arrived before a time. @param {Turn} turn @param {number} time */
  mayLackAnswer({ unread_answers: unreadAnswers = false, next_answer: nextAnswer = Infinity }, time) {
    const { newWaits } = this.execution;
    // The node cannot know the stored answers for a new match.
    return nextAnswer <= time || (newWaits.size > 0 && this.unanswered().some(([wait, { match }]) => newWaits.has(wait) && (unreadAnswers || match)));
  }

  /** Returns the waits for events. From version 3 on, it omits those whose answers are in the queue. */
  unanswered() {
    /** @type {Map<string, number>} */
    const answers = new Map();
    if (this.execution.version >= 3) for (const topic of this.inputs.map(topicOf)) answers.set(topic, (answers.get(topic) ?? 0) + 1);
    return this.execution.activeWaits().filter(([, wait]) => {
      const topic = topicOf(wait);
      const left = answers.get(topic) ?? 0;
      if (left) answers.set(topic, left - 1);
      return topic && !left;
    });
  }

  unansweredTopics() {
    return this.unanswered().map(([, wait]) => topicOf(wait));
  }

  /** Throws a Stall if this replay waits for an event with another match than the original. @param {Coroutine} original */
  checkMatches(original) {
    const problem = changedMatch(original.unansweredTopics(), this.unansweredTopics());
    if (problem) throw this.mismatch('', problem);
  }

  /** Runs the function until all of it waits. */
  async settle() {
    do {
      this.execution.ticked = false;
      await idle();
    } while (this.execution.ticked);
    const missed = this.execution.reviewWaits();
    if (missed) throw this.stall('forbidden_io', missed.line, missed.reason);
    this.checkAllowed();
  }

  checkAllowed() {
    const { forbidden } = this.execution;
    if (forbidden) throw this.stall('forbidden_io', forbidden.line, `a durable function cannot ${forbidden.what}; do the I/O in another function and call() it, and wait with sleep()`);
  }

  /** Returns something that the function awaits. */
  awaited() {
    const { unsent, open, waits, losers } = this.execution;
    for (const group of [unsent.values(), waits.keys(), open.values()]) for (const wait of group) if (wait.waiters.length && !losers.has(wait)) return wait;
  }

  line() {
    return String((!this.end && this.awaited()?.site) || '');
  }

  deadline() {
    return this.postponed ? this.execution.time : (this.execution.timers.next()?.deadline ?? 0);
  }

  /** Numbers the oldest unsent requests that fit in a turn, and returns their JSON. */
  take() {
    const taken = [];
    let size = 0;
    this.taken = [];
    for (const [identity, child] of this.execution.unsent) {
      const { request, digest, ordinal, cancels } = child;
      size += sizeOf(request);
      if (taken.length === MAX_REQUESTS || (taken.length && size > MAX_TURN_BYTES)) break;
      this.sent(identity, child, this.lastRequest + 1);
      this.taken.push(child);
      const role = cancels ? { kind: 'cancel', of: cancels.number } : { of: child.receiver?.number, awaited: !this.end && child.waiters.length > 0 };
      taken.push(requestJSON(request, { ...role, number: child.number, digest, ordinal, line: lineOf(child) }));
    }
    return taken;
  }

  /** @param {string} identity @param {Child} child @param {number} number */
  sent(identity, child, number) {
    this.execution.unsent.delete(identity);
    child.number = number;
    const { kind, target, event } = child.request;
    child.request = { kind, target, event, args: '' }; // frees the arguments
    this.lastRequest = Math.max(number, this.lastRequest);
    if (!child.cancels && !kind?.startsWith('answer') && kind !== 'publish') this.execution.open.set(number, child);
  }

  /** @param {{value: unknown, threw: boolean}} end @param {string[]} members @returns {Ending} */
  ending({ value, threw }, members) {
    const { failed, cancelled, continuation, unread } = this.execution;
    const orphans = failed.filter((child) => !child.retrieved).map((child) => child.number);
    if (orphans.length) members.push(`"orphans":[${orphans.sort((a, b) => a - b)}]`);
    const numbers = [...unread.values(), this.inputs].flat().map((input) => input.number);
    if (numbers.length) members.push(`"unread":[${numbers.sort((a, b) => a - b)}]`);
    if (threw && cancelled && value instanceof Cancelled) return { state: 'cancelled', members };
    if (threw) return { state: 'failed', members: [...members, `"escaped":${requestOf(value)}`], value };
    if (!continuation) return { state: 'finished', members, value };
    if (value !== continuation) return { state: 'failed', members, value: new BadResult('the function must return the value of continueAsNew(): write `return continueAsNew(…)`') };
    return { state: 'continued', members, value: `"continue_as_new":${continuation.args}` };
  }

  /** @param {string} type @param {string} line @param {string} reason */
  stall(type, line, reason) {
    return new Stall(type, `turn ${this.number}, ${line || this.line() || this.file}: ${reason}`);
  }

  /** @param {string} line @param {string} reason */
  mismatch(line, reason) {
    const { end } = this;
    return this.stall('mismatch', line, end?.threw && end.value instanceof Error ? `${reason}; the function threw ${end.value.name}: ${end.value.message}` : reason);
  }

  /** @param {RecordedRequest | undefined} recorded a request that was not made */
  otherRequests(recorded) {
    const made = [...this.execution.unsent.values()];
    if (!recorded) return this.mismatch(lineOf(made[0]), `${labelOf(made[0])} was requested, but is not recorded`);
    const similar = made.find((child) => !child.cancels && labelOf(child) === label(recorded));
    if (similar) return this.mismatch(lineOf(similar), `${label(recorded)} has other arguments than recorded`);
    const was = label(recorded) + (recorded.line ? ` (${recorded.line})` : '');
    if (made.length) return this.mismatch(lineOf(made[0]), `${labelOf(made[0])} was requested, but ${was} is recorded`);
    return this.mismatch(this.line() || (recorded.line ?? ''), `${was} is recorded, but was not requested`);
  }
}

module.exports = { Coroutine, RUNTIME, Stall, VERSION, languageOf };
