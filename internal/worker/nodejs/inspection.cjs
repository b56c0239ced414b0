'use strict';
// Reports an actor's data that is not stored.

const { BadResult } = require('elasticcode/lib/values.cjs');

const MAX_WARNINGS = 1000;
const [FIRST_CALLS, INTERVAL] = [16, 256];
const COLLECTIONS = [Map, Set, WeakMap, WeakSet, Date];

/** @type {Set<string>} */
const issued = new Set();

/** Logs a message once in this process. @param {string} message */
function warn(message) {
  if (issued.has(message) || issued.size >= MAX_WARNINGS) return;
  issued.add(message);
  console.warn(message);
}

/** Whether the commit was deployed at feature level 16 or later. */
const mode = { isStrict: false };

/** Fails the running method, whose change would be lost. An earlier commit only warns. @param {string} message */
function reportLoss(message) {
  if (mode.isStrict) throw new BadResult(message);
  warn(message);
}

/** @type {Set<string>} */
const pending = new Set();

/** Keeps a warning for the log of the next method. @param {string} message */
const warnLater = (message) => void pending.add(message);

function flushWarnings() {
  if (!pending.size) return;
  pending.forEach(warn);
  pending.clear();
}

/** Lists what an instance has in the collection that it inherits from. A weak one cannot be listed. @param {any} instance @returns {unknown[]} */
function inheritedData(instance) {
  if (instance instanceof Date) return [Date.prototype.getTime.call(instance)];
  if (instance instanceof Map) return [...Map.prototype.entries.call(instance)];
  return instance instanceof Set ? [...Set.prototype.values.call(instance)] : [];
}

/** @param {any} instance @param {string} name @returns {unknown[]} */
function valueOfGetter(instance, name) {
  try {
    return [instance[name]];
  } catch {
    return []; // it may need a value that has not been set
  }
}

/** What a process has learned about an actor's class. */
class ActorClass {
  /** @type {Map<string, number>} */
  #calls = new Map();
  /** A function that lists each part of an instance that looks public but is not stored, by its message. @type {Map<string, (instance: any) => unknown[]>} */
  unstored = new Map();
  /** Whether its code has # fields or passes `this` on, for example to a WeakMap. Such references cannot be listed. */
  hasHidden = false;
  /** @type {WeakSet<object>} */
  moduleObjects = new WeakSet();
  isScanned = false; // moduleObjects has been filled
  /** The methods that have put one of moduleObjects into a state. @type {Set<string>} */
  sharing = new Set();

  /** @param {any} actor */
  constructor(actor) {
    const base = COLLECTIONS.find((each) => actor.prototype instanceof each);
    if (base) this.unstored.set(`the data that ${actor.name} inherits from ${base.name} is not stored; keep it in a public property`, inheritedData);
    this.hasHidden = Boolean(base);
    for (let prototype = actor.prototype; prototype && prototype !== Object.prototype; prototype = Object.getPrototypeOf(prototype))
      for (const [name, { value, get, set }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
        const code = [value, get].filter((each) => typeof each === 'function').map((each) => Function.prototype.toString.call(each));
        this.hasHidden ||= /\.#|[(,=:[]\s*this\s*[,);}\]\n]/.test(code.join());
        if (name[0] !== '_' && /\bthis\.[#_][\w$]*\s*=[^=]|__\w*[pP]rivate\w*Set\(this/.test(String(set)) && !/\bthis\.[a-zA-Z]/.test(String(set)))
          this.unstored.set(`${actor.name}.${name} is not stored, because its setter assigns a private field; use a public property`, (instance) => valueOfGetter(instance, name));
      }
    this.warnings = [...this.unstored.keys()];
  }

  /** Counts a call, and reports whether it gets the checks that would cost too much for every call. @param {string} method */
  isDue(method) {
    const count = (this.#calls.get(method) ?? 0) + 1;
    this.#calls.set(method, count);
    return count <= FIRST_CALLS || count % INTERVAL === 0;
  }
}

/** @type {WeakMap<Function, ActorClass>} */
const classes = new WeakMap();

/** @param {Function} actor */
function classOf(actor) {
  const known = classes.get(actor) ?? new ActorClass(actor);
  classes.set(actor, known);
  return known;
}

module.exports = { classOf, flushWarnings, mode, reportLoss, warn, warnLater };
