// The ways in which libraries run a callback. Each method runs a job, and returns its result.
import { randomBytes } from "node:crypto";
import { EventEmitter, on } from "node:events";

const later = (job, schedule) => new Promise((resolve) => schedule(() => resolve(job())));

export class Carriers {
  #events = new EventEmitter().setMaxListeners(0);
  #permit = Promise.resolve();
  #batch = [];

  /** The loader and the emitter wait for `peers` jobs. */
  constructor(peers) {
    this.peers = peers;
    void this.#consume();
  }

  async #consume() {
    for await (const [run] of on(this.#events, "job")) run();
  }

  nothing = (job) => job();
  hook = this.nothing;
  pool = (job) => later(job, (run) => randomBytes(1, run)); // libuv's threads
  semaphore = (job) => (this.#permit = this.#permit.then(job));
  queue = (job) => later(job, (run) => this.#events.emit("job", run));
  timer = (job) => later(job, setTimeout);

  loader(job) {
    return later(job, (run) => {
      if (this.#batch.push(run) === this.peers) for (const each of this.#batch.splice(0)) process.nextTick(each);
    });
  }

  emitter(job) {
    return later(job, (run) => {
      if (this.#events.once("ready", run).listenerCount("ready") === this.peers) this.#events.emit("ready");
    });
  }
}
