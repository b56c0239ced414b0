'use strict';
// Discards idle instances of actors before the worker runs out of memory, like python/flow_runner/memory.py.

const fs = require('node:fs');

const OWN_INTERVAL = 2; // milliseconds between checks of this process, in which it can fill only a few MiB
const MACHINE_INTERVAL = 250;

/** @type {(() => void) | undefined} */
let gc;

function collect() {
  if (!gc) require('node:v8').setFlagsFromString('--expose-gc');
  gc ??= /** @type {() => void} */ (require('node:vm').runInNewContext('gc'));
  gc();
  gc(); // the first collection frees buffers in the background, and the second waits for that
}

/** Returns the number that follows a label in a file, or NaN. @param {string} path */
function numberIn(path, label = '') {
  try {
    return Number(new RegExp(`^${label}\\s*(\\d+)`, 'm').exec(fs.readFileSync(path, 'latin1'))?.[1]);
  } catch {
    return NaN;
  }
}

/** Reports whether the machine, the container or the JavaScript heap is nearly full. */
function isShort() {
  const heap = require('node:v8').getHeapStatistics();
  if (heap.used_heap_size > 0.75 * heap.heap_size_limit) return true;
  const limit = numberIn('/sys/fs/cgroup/memory.max');
  if (limit && numberIn('/sys/fs/cgroup/memory.stat', 'anon') > 0.9 * limit) return true;
  return numberIn('/proc/meminfo', 'MemAvailable:') < 0.1 * numberIn('/proc/meminfo', 'MemTotal:');
}

class Evictor {
  ownDue = 0;
  machineDue = 0;
  floor = 0; // resident bytes up to which evicting is known not to help

  /** @param {{size: number, dropOldest(count: number): void}} cache */
  constructor(cache) {
    this.cache = cache;
  }

  /** The newest instance always stays. @param {number} limit in bytes, or Infinity */
  check(limit) {
    if (this.cache.size < 2) return;
    const now = performance.now();
    if (limit < Infinity && now >= this.ownDue) {
      this.ownDue = now + OWN_INTERVAL;
      this.fit(limit);
    }
    if (now < this.machineDue) return;
    this.machineDue = now + MACHINE_INTERVAL;
    if (!isShort()) return;
    this.cache.dropOldest(this.cache.size >> 1);
    collect();
  }

  /** @param {number} limit */
  fit(limit) {
    const target = 0.75 * limit;
    let used = process.memoryUsage.rss();
    if (target < used && used <= this.floor) return;
    while (used > target && this.cache.size > 1) {
      this.cache.dropOldest(Math.max(this.cache.size >> 2, 1));
      collect();
      used = process.memoryUsage.rss();
    }
    // What remains belongs to the module or the allocator. Collecting after every call would not free it.
    this.floor = used > target ? used + Math.abs(limit - used) / 4 : 0;
  }
}

module.exports = { Evictor };
