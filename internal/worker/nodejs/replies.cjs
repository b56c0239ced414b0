'use strict';
// The replies of a durable function to its asks. A journal does not record them, so a replay only discards them.

const { encodeInput } = require('elasticcode/lib/request.cjs');
const worker = require('elasticcode/lib/worker.cjs');
const { details, failure } = require('./failures.cjs');

const MAX_TRACEBACK = 4096;
const MAX_REASON = 256;
const UNANSWERED = { type: 'unanswered', message: 'the function stopped its handler before it replied' };

/** @param {unknown} error */
function described(error) {
  const [classes, message, traceback] = failure(error, MAX_TRACEBACK).map(String);
  const [type, ...bases] = classes.split('\n');
  return { type, bases, message, traceback, ...details(error) };
}

class Replies {
  /** The JSON of the replies of the current turn. @type {string[]} */
  made = [];
  /** The asks that the function has consumed, and to which it has not replied. @type {Set<string>} */
  owed = new Set();
  /** The JSON of the answers that did not fit in the current turn. @type {string[]} */
  discarded = [];

  /** Forgets what the last turn has added. */
  clear() {
    this.made.length = this.discarded.length = 0;
  }

  /** Reports an answer that does not fit its event. @param {number | undefined} input @param {string} reason */
  discard(input, reason) {
    this.discarded.push(JSON.stringify({ input, reason: reason.slice(0, MAX_REASON) }));
  }

  /** Records that the function has consumed an answer. Without a handler, an ask gets null. @param {string | undefined} ask @param {boolean} hasHandler */
  consume(ask, hasHandler) {
    if (!ask) return;
    this.owed.add(ask);
    if (!hasHandler) this.add(ask, '"value":null');
  }

  /**
   * Passes an answer to a handler. If the answer is an ask, the handler's result or error is the reply.
   * @param {{ask?: string, value?: unknown}} input @param {(value: any) => unknown} handler @param {(error: unknown) => boolean} isInterruption
   */
  async handle({ ask, value = null }, handler, isInterruption) {
    try {
      const result = await handler(value);
      if (ask) this.add(ask, `"value":${encodeInput(result, 'the reply', worker.outgoing())}`);
      return result;
    } catch (error) {
      if (ask) this.add(ask, `"error":${JSON.stringify(isInterruption(error) ? UNANSWERED : described(error))}`);
      throw error;
    }
  }

  /** Fails an ask whose value does not fit its event. @param {string} ask @param {string} message */
  reject(ask, message) {
    this.owed.add(ask);
    this.add(ask, `"error":${JSON.stringify({ type: 'bad_value', message })}`);
  }

  /** @param {string} ask @param {string} outcome */
  add(ask, outcome) {
    if (this.owed.delete(ask)) this.made.push(`{"ask":"${ask}",${outcome}}`);
  }

  /** Fails the asks whose handlers were still running when the function ended. */
  abandon() {
    for (const ask of this.owed) this.add(ask, `"error":${JSON.stringify(UNANSWERED)}`);
  }

  /** Returns the members of the changes frame for the replies and the discarded answers. */
  members() {
    const replies = this.made.length ? [`"replies":[${this.made.splice(0)}]`] : [];
    return this.discarded.length ? [...replies, `"discarded":[${this.discarded.splice(0)}]`] : replies;
  }
}

module.exports = { Replies };
