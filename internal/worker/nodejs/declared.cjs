'use strict';
// One declared function or method: its entry in the manifest, and how it receives its arguments.

const { isGenerator } = require('elasticcode/lib/declarations.cjs');
const { Limit } = require('elasticcode/lib/limits.cjs');
const { accepts, validate, validateForReplay, validateNow } = require('elasticcode/lib/schemas.cjs');
const { subscriptionsOf } = require('elasticcode/lib/topics.cjs');
const { BadResult } = require('elasticcode/lib/values.cjs');
const { NOTHING, ROUTES, isEmpty } = require('./routes.cjs');

const OF_SUBSCRIBER = ['subscribe', 'binding', 'actor'];

/** The members of each kind of declaration that are not settings of its socket. The node checks all others. */
const OWN_MEMBERS = {
  task: ['name', 'function', 'run', 'input', 'parameters', 'pure', ...OF_SUBSCRIBER],
  durable: ['name', 'function', 'run', 'input', 'parameters', ...OF_SUBSCRIBER],
  webhook: ['name', 'function', 'run', 'pure', 'verify', 'secret', 'wait', 'methods', ...OF_SUBSCRIBER],
  actor: ['name', 'class', 'methods', 'names', 'convert'],
  method: ['kind', 'input', 'parameters', 'pure', ...OF_SUBSCRIBER],
};

/** The time that a schedule without data passes. A function that takes an object gets an empty one instead. */
const TICK = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)$/;

/** @typedef {Record<string, any>} Members */

class BadValue extends BadResult {
  type = 'bad_value';
  misfit = 'arguments';
}

const badInput = (/** @type {string} */ message) => new BadValue(`bad input: ${message}`);

/** Returns settings as text, like those of a tag. @param {keyof typeof OWN_MEMBERS} kind @param {Members} members */
function settingsOf(kind, members) {
  return Object.entries(members).filter(([name, value]) => !OWN_MEMBERS[kind].includes(name) && value !== undefined && value !== null).map(([name, value]) => ({
    name: name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
    value: [value].flat().map((each) => (typeof each === 'function' || each instanceof Limit ? each.name : each)).join(),
  }));
}

/** Returns what a schema's library reveals about an object, as JSON Schema. It returns nothing if the input can be omitted. @param {any} input @returns {Members} */
function objectSchemaOf(input) {
  try {
    validateNow(input, undefined, badInput);
    return {}; // a call without arguments must not become an empty object
  } catch {
    // The input is required.
  }
  try {
    return input['~standard'].jsonSchema.input({ target: 'draft-2020-12' });
  } catch {
    // Valibot and zod 3 have no JSON Schema, and some types cannot be converted to one.
    return { properties: Object.fromEntries(Object.keys(input.entries ?? input.shape ?? {}).map((name) => [name, {}])) };
  }
}

/** Returns a parameter that calls can omit, so that the schema reports what is missing. A gate waits for it unless it has a default. @param {string} name @param {string} kind */
const parameter = (name, kind, hasDefault = false, type = '') => ({ name, kind, type, hasDefault, defaultText: 'undefined' });

class Declared {
  /**
   * @param {string} name of the function in the manifest @param {string} socket
   * @param {import('elasticcode/lib/registry.cjs').Declaration} declaration @param {string} [method] of an actor
   */
  constructor(name, socket, { kind, members, layout }, method) {
    /** @type {Members} */
    const own = method ? members.methods[method] : members;
    this.name = name;
    this.socket = socket;
    /** A method's name in its class. */
    this.method = method ?? '';
    /** The class of a method. */
    this.actor = method ? members.class : undefined;
    /** @type {Function} */
    this.code = method ? members.class.prototype[method] : members.run;
    this.input = own.input;
    /** @type {string[] | undefined} */
    this.parameters = kind === 'webhook' ? ['request'] : own.parameters;
    /** Those of the positional parameters. */
    this.names = [...(method ? ['actor_id'] : []), ...(this.parameters ?? [])];
    this.batch = own.batch !== undefined && own.batch !== null;
    this.isPure = own.pure === true;
    this.isDurable = (method ? own.kind : kind) === 'durable';
    this.settings = [...settingsOf(kind, members), ...(method ? settingsOf('method', own) : [])];
    const subscriptions = subscriptionsOf(name, own);
    if (subscriptions) this.settings.push({ name: 'subscribe', value: subscriptions });
    for (const setting of this.settings)
      if (layout && ['index', 'unique'].includes(setting.name)) setting.value = setting.value.split(',').map((each) => layout.stored(each)).join();
    this.kind = method ? [own.kind, 'method'].filter(Boolean).join('_') : this.isDurable ? 'durable' : isGenerator(this.code) ? 'generator' : '';
    this.webhook = kind === 'webhook' ? { verify: own.verify, secrets: [own.secret ?? []].flat(), wait: own.wait, methods: own.methods } : undefined;
    const hasFields = !method && !this.parameters;
    this.schema = hasFields && own.input ? objectSchemaOf(own.input) : {};
    /** The known fields of the input. The node converts an object to named arguments, so that it can find a call's key. */
    this.fields = hasFields ? [...new Set([...Object.keys(this.schema.properties ?? {}), String(own.per ?? '').split('.')[0]])].filter(Boolean) : [];
  }

  /** Returns the JSON form of a flow.v1.Function. */
  describe() {
    const { properties, $defs } = this.schema;
    const id = this.actor ? [{ name: 'actor_id', kind: 'POSITIONAL_OR_KEYWORD', type: 'string | bigint' }] : [];
    const parameters = [...id, ...this.#ownParameters()];
    return {
      name: this.name,
      kind: this.kind ? `FUNCTION_${this.kind.toUpperCase()}` : undefined,
      parameters: this.webhook ? parameters : [...parameters, { name: this.#unusedName('fields'), kind: 'VAR_KEYWORD' }],
      settings: this.settings,
      webhook: this.webhook,
      inputSchema: properties && JSON.stringify({ properties, $defs }),
    };
  }

  /** @param {string} name @returns {string} */
  #unusedName(name) {
    return (this.parameters ?? this.fields).includes(name) ? this.#unusedName(`${name}_`) : name;
  }

  /** @returns {{name: string, kind: string}[]} */
  #ownParameters() {
    const { properties, required, type: isKnown } = this.schema;
    if (this.webhook) return [{ name: 'request', kind: 'POSITIONAL_OR_KEYWORD' }];
    if (this.parameters) return this.parameters.map((name, i) => parameter(name, 'POSITIONAL_OR_KEYWORD', i >= this.code.length));
    if (this.actor) return [{ name: 'args', kind: 'VAR_POSITIONAL' }];
    if (!this.fields.length) return [parameter('input', 'POSITIONAL_ONLY')];
    const fields = this.fields.map((name) => {
      const type = properties?.[name]?.type;
      return parameter(name, 'KEYWORD_ONLY', Boolean(isKnown) && !required?.includes(name), ['string', 'number', 'boolean'].includes(type) ? type : '');
    });
    // Workflows and plugs pass the whole input by position. The node converts an object only if the fields come first.
    return [...fields, { name: this.#unusedName('input'), kind: 'VAR_POSITIONAL' }];
  }

  /** Reports whether the input cannot be the time that a schedule passes, but may be empty. @param {string} time */
  #ignoresTick(time) {
    return this.fields.length > 0 || (this.input && !this.actor && accepts(this.input, undefined) && !accepts(this.input, time));
  }

  /**
   * Orders a call's arguments. The named ones that are not parameters become the fields of the last parameter.
   * @param {any[]} values the last element holds the named arguments
   */
  order(values) {
    const named = values.pop();
    if (typeof values[0] === 'string' && TICK.test(values[0]) && this.#ignoresTick(values[0])) values.shift();
    const { names } = this;
    let routed = NOTHING;
    const given = values.length;
    for (let i = given; i < names.length; i++) {
      const name = names[i];
      if (Object.hasOwn(named, name)) values[i] = named[name];
      else if (ROUTES.includes(name)) routed = { ...routed, [name]: (values[i] = {}) };
      delete named[name];
    }
    if (!isEmpty(named) || (this.fields.length && !given)) {
      const last = this.parameters ? names.length - 1 : this.actor ? Math.max(values.length, 1) : 0;
      if (last < 0 || last in values) throw badInput(`there is no parameter ${Object.keys(named).join(', ')}`);
      values[last] = named;
    }
    return { values, routed };
  }

  /** Orders a call's arguments, and checks the input of a method or durable function. @param {any[]} all */
  bind(all) {
    const bound = this.order(all);
    if (this.input && (this.actor || this.isDurable)) {
      const first = this.actor ? 1 : 0;
      bound.values[first] = (this.isDurable ? validateForReplay : validateNow)(this.input, bound.values[first], badInput);
    }
    return bound;
  }

  /** Adds the check of its input to a task or its fake. The check then runs as part of the call, and may wait. @param {Function} code @returns {Function} */
  checked(code) {
    if (!this.input || this.isDurable) return code;
    return (/** @type {unknown} */ first, /** @type {unknown[]} */ ...rest) => {
      const input = validate(this.input, first, badInput);
      return input instanceof Promise ? input.then((value) => code(value, ...rest)) : code(input, ...rest);
    };
  }

  /** Returns why a call's arguments would fail with bad_value, or "". @param {any[]} all */
  async misfit(all) {
    try {
      const { values } = this.bind(all);
      if (!this.actor) await this.checked(() => {})(...values);
      return '';
    } catch (error) {
      if (error instanceof BadValue) return error.message;
      throw error;
    }
  }
}

module.exports = { Declared };
