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

/** Reports whether the container uses nine tenths of its memory limit, under either version of cgroups. */
function isContainerShort(cgroups = '/sys/fs/cgroup') {
  const limit = numberIn(`${cgroups}/memory.max`);
  if (limit) return numberIn(`${cgroups}/memory.stat`, 'anon') > 0.9 * limit;
  const stat = `${cgroups}/memory/memory.stat`;
  return numberIn(stat, 'total_rss') > 0.9 * numberIn(stat, 'hierarchical_memory_limit');
}

/** Reports whether the machine, the container or the JavaScript heap is nearly full. */
function isShort() {
  const heap = require('node:v8').getHeapStatistics();
  if (heap.used_heap_size > 0.75 * heap.heap_size_limit) return true;
  if (isContainerShort()) return true;
  return numberIn('/proc/meminfo', 'MemAvailable:') < 0.1 * numberIn('/proc/meminfo', 'MemTotal:');
}

class Evictor {
  ownDue = 0;
  machineDue = 0;
  floor = 0; // resident bytes up to which evicting is known not to help
  capacity = 0; // the instances that fit in memory which the allocator has kept, or 0 if it keeps none
  used = 0; // resident bytes after the last check
  growth = 0; // their increase before that check
  isLoading = false;

  /** @param {{size: number, dropOldest(count: number): void}} cache */
  constructor(cache) {
    this.cache = cache;
  }

  /** Is called before a constructor. The new instance probably needs as much memory as the last one. @param {number} limit */
  makeRoom(limit) {
    if (limit === Infinity) return;
    this.isLoading = true;
    this.used ||= process.memoryUsage.rss();
    if (this.used + this.growth > limit) this.shrink(limit - 1.125 * this.growth, 0);
  }

  /** The newest instance always stays. @param {number} limit in bytes, or Infinity */
  check(limit) {
    if (this.cache.size < 2 && !this.isLoading) return;
    this.isLoading = false;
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
    const [target, used, count] = [0.75 * limit, process.memoryUsage.rss(), this.cache.size];
    [this.used, this.growth] = [used, used - (this.used || used)];
    if (used > Math.max(target, this.floor)) {
      this.shrink(target, 1);
      // What remains belongs to the module or the allocator, so collecting after every call would not free it.
      // New instances reuse the allocator's part unnoticed, so their number must stay below the one that filled it.
      this.floor = this.used + Math.abs(limit - this.used) / 4;
      if (count > 2) this.capacity = Math.floor(0.75 * count);
    }
    if (this.used <= target) this.floor = this.capacity = 0;
    else if (this.capacity && this.cache.size > this.capacity) {
      this.cache.dropOldest(this.cache.size - Math.max(Math.floor(0.75 * this.capacity), 1));
      collect();
    }
  }

  /** @param {number} target @param {number} keep */
  shrink(target, keep) {
    while (this.used > target && this.cache.size > keep) {
      this.cache.dropOldest(Math.max(this.cache.size >> 2, 1));
      collect();
      this.used = process.memoryUsage.rss();
    }
  }
}

module.exports = { Evictor, isContainerShort, collect };
