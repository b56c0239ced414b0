'use strict';
// Topics. index.d.ts documents them.

const { sending } = require('./answers.cjs');
const { defaultNetwork, testNetworks } = require('./default_network.cjs');
const { Refused } = require('./errors.cjs');
const { PUBLISH, registry } = require('./registry.cjs');
const { checkOptions, encodeInput } = require('./request.cjs');
const { runTagChanges } = require('./run_tags.cjs');
const { isSchema, validateNow } = require('./schemas.cjs');
const worker = require('./worker.cjs');

const NAME = /^\w[\w.-]{0,79}$/;

/** @typedef {import('./registry.cjs').Publication} Publication */

/** @param {unknown} name */
function checkName(name) {
  if (typeof name !== 'string' || !NAME.test(name)) throw new TypeError('the name of a topic must have 1 to 80 letters, digits, "_", "." and "-", such as "shop.orders"');
  return name;
}

/** Adds a message to the running method or durable function. @param {import('./worker.cjs').Scope} scope @param {Publication} publication */
function commit(scope, { topic, message, optional, routingKey, key, signal }) {
  if (key !== undefined || signal) throw new Refused('an actor method or durable function publishes each message exactly once, so it cannot use the options "key" and "signal"');
  const args = `[${encodeInput(message, 'the message', worker.outgoing())},{}]`;
  scope.submit({ kind: 'publish', target: topic, routing_key: routingKey || undefined, optional: optional || undefined, run_tags: runTagChanges(), args });
}

class Topic {
  /** @param {string} name @param {import('../index').TopicOptions<unknown>} [options] */
  constructor(name, options = {}) {
    this.name = checkName(name);
    if (isSchema(options)) throw new TypeError(`pass the schema of the topic ${name} as an option, as in new Topic(name, { schema })`);
    const { schema, optional = false } = checkOptions(options, ['schema', 'optional']);
    if (schema !== undefined && !isSchema(schema)) throw new TypeError(`the schema of the topic ${name} must be a Standard Schema, such as one of zod or valibot`);

    /** @param {unknown} message @param {import('../index').PublishOptions} given */
    const start = (message, given) => {
      const publication = { topic: name, message, optional: Boolean(optional), ...checkOptions(given, ['routingKey', 'key', 'signal']) };
      if (message === undefined) throw new Refused(`topic ${name}: the message is undefined; pass a value or null`);
      if (typeof (publication.routingKey ?? '') !== 'string') throw new Refused('the option "routingKey" must be a string');
      if (schema) validateNow(schema, message, (problem) => new Refused(`topic ${name}: bad message: ${problem}`));
      const scope = worker.scope();
      return scope ? commit(scope, publication) : (testNetworks.at(-1) ?? defaultNetwork())[PUBLISH](publication);
    };
    this.publish = sending(async (/** @type {unknown} */ message, given = {}) => worker.checkSend(() => start(message, given)), () => true);
    registry.topics.add(name);
    Object.freeze(this);
  }
}

/** Returns the setting subscribe of a function or method as JSON, or nothing. @param {string} name @param {Record<string, any>} members */
function subscriptionsOf(name, { subscribe, binding, actor }) {
  if (subscribe === undefined && binding === undefined && actor === undefined) return undefined;
  if (subscribe === undefined) throw new TypeError(`${name} has the setting ${binding === undefined ? 'actor' : 'binding'}, which works only with subscribe`);
  return JSON.stringify([subscribe].flat().map((each) => {
    const isBare = each instanceof Topic || typeof each !== 'object' || each === null;
    const own = isBare ? { topic: each } : checkOptions(each, ['topic', 'binding', 'actor']);
    const subscription = { topic: own.topic instanceof Topic ? own.topic.name : checkName(own.topic), binding: own.binding ?? binding, actor: own.actor ?? actor };
    if (typeof (subscription.binding ?? '') !== 'string' || typeof (subscription.actor ?? '') !== 'string') throw new TypeError(`the settings binding and actor of ${name} must be strings`);
    return subscription;
  }));
}

module.exports = { Topic, subscriptionsOf };
