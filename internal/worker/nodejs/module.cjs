'use strict';
// Loads the module that the node's first frame specifies, and binds arguments to its functions.

const { pathToFileURL } = require('node:url');
const { registry } = require('elasticcode/lib/registry.cjs');
const { MARKER, Members, asBatch } = require('./batches.cjs');
const { badArguments } = require('./failures.cjs');
const { prepare } = require('./loader.cjs');
const { NOTHING, ROUTES, isEmpty } = require('./routes.cjs');

/**
 * A function's parsed parameters: positional names, the names in a destructured last parameter such as `{one, two}`,
 * whether it has a rest parameter, which are declared as strings, and whether the function is a webhook or takes batches.
 * @typedef {{positional: string[], named: string[], rest: boolean, strings?: string[], webhook?: boolean, batch?: boolean}} Signature
 */

/** Source code that replaces a function. @typedef {{function: string, code: string}} Override */

const isNumber = (/** @type {unknown} */ value) => typeof value === 'number' || typeof value === 'bigint';

const isObject = (/** @type {unknown} */ value) => typeof value === 'object' && value !== null && !Array.isArray(value);

/** @param {string} file */
async function exportsOf(file) {
  const exports = await import(pathToFileURL(file).href);
  // tsx compiles a file to CommonJS unless its package has "type": "module".
  return file.endsWith('ts') && exports.default?.__esModule ? exports.default : exports;
}

/** Follows a class's name in the name of the method that only stores an actor again. */
const REWRITE = '.?rewrite';

class Module {
  /** @param {string} name @param {Record<string, Signature>} signatures @param {Record<string, string>} files an app's, by module name @param {string} stateTypes as in the first frame */
  constructor(name, signatures, files, stateTypes = '') {
    this.stateTypes = stateTypes;
    this.files = files;
    /** The exports of an app's modules. @type {Map<string, any>} */
    this.modules = new Map();
    this.name = name;
    this.signatures = signatures;
    /** @type {any} */
    this.exports = {};
    /** Functions that replace the module's. @type {Record<string, Function>} */
    this.overrides = {};
    /** The exported declarations' functions and methods. @type {Map<string, InstanceType<typeof import('./declared.cjs').Declared>>} */
    this.declared = new Map();
  }

  /** Installs the loader's hooks. It must run before process.env is replaced. @param {string} file @param {string[]} paths @param {Override[]} overrides @param {import('./in_place.cjs').InPlace} [inPlace] */
  prepare(file, paths, overrides, inPlace) {
    /** @type {Map<string, string>} */
    const tails = new Map();
    for (const override of overrides) {
      const own = this.files[override.function.replace(/\.[^.]*$/, '')] ?? file; // in an app, a name starts with its module
      tails.set(own, (tails.get(own) ?? '') + this.tail(override));
    }
    return prepare([file, ...Object.values(this.files)], file.endsWith('ts') ? paths : [], tails, inPlace);
  }

  /** @param {string} file @param {string} [prefix] of the processor's sockets */
  async load(file, prefix = '') {
    for (const [name, path] of Object.entries(this.files)) this.modules.set(name, await exportsOf(path));
    this.exports = await exportsOf(file);
    if (!registry.isEmpty) this.declared = require('./discovery.cjs').findDeclared(this, prefix);
  }

  /** Returns the parser's manifest with the declarations, which only a worker can see. For a single module, the node adds the result to that manifest instead. */
  describe(manifest = '') {
    let described = this.declared.size ? require('./discovery.cjs').withDeclared(this, manifest) : manifest;
    if (registry.limits.size) described = require('./limits.cjs').withLimits(described, Object.keys(this.signatures));
    if (registry.topics.size) described = require('./topic_names.cjs').withTopics(described, Object.keys(this.signatures));
    return this.describeClasses(described);
  }

  /** Adds the schemas of the actors' states to a manifest. */
  describeClasses(manifest = '') {
    const tagged = Object.keys(this.signatures).filter((name) => this.signatures[name].positional?.[0] === 'actor_id');
    const methods = [...tagged, ...[...this.declared.values()].filter(({ actor }) => actor).map(({ name }) => name)];
    return methods.length ? require('./state_schemas.cjs').withStates(this, manifest, methods) : manifest;
  }

  /**
   * Returns code to append to a file, so that an override has the same scope as the file's own functions.
   * A function declaration is also replaced for its callers in the file.
   * @param {Override} override
   */
  tail({ function: full, code }) {
    Reflect.set(globalThis, Symbol.for('elasticcode.overrides'), this.overrides);
    const name = full.slice(full.lastIndexOf('.') + 1);
    const put = `globalThis[Symbol.for('elasticcode.overrides')][${JSON.stringify(full)}]`;
    const made = `${put} = (() => {\n${code.replace(/^export\s+(default\s+)?/m, '')}\n;return ${name}; })();`;
    return `\n;${made}\nif (typeof ${name} === 'function') try { ${name} = ${put}; } catch {}\n`;
  }

  /** Returns a function and its receiver. @param {string} name @returns {[Function, any]} */
  find(name) {
    const [found, holder] = this.lookUp(name);
    const declared = this.declared.get(name);
    if ((declared ?? this.signatures[name])?.batch) return [asBatch(found, declared?.input && declared.checked((/** @type {unknown} */ value) => value)), holder];
    return [(declared ?? this.signatures[name])?.webhook ? require('./webhook.cjs').asWebhook(found) : (declared?.checked(found) ?? found), holder];
  }

  /** @param {string} name @returns {[Function, any]} */
  lookUp(name) {
    if (Object.hasOwn(this.overrides, name)) return [this.overrides[name], undefined];
    const declared = this.declared.get(name);
    if (declared) return [declared.code, undefined];
    const dot = name.lastIndexOf('.'); // in an app, a name starts with its module
    const [exports, own] = [dot < 0 ? this.exports : (this.modules.get(name.slice(0, dot)) ?? {}), name.slice(dot + 1)];
    const { default: main } = exports;
    for (const holder of [exports, main]) if (typeof holder?.[own] === 'function') return [holder[own], holder === main ? main : undefined];
    if (typeof main === 'function' && name in this.signatures) return [main, undefined];
    throw new ReferenceError(`module ${this.name} has no function ${name}; available: ${this.names()}`);
  }

  names() {
    return [...Object.keys(this.signatures), ...this.declared.keys()].join(', ');
  }

  /** Returns an actor's class, and the name of its method. @param {string} name such as Cart.add @returns {[any, string]} */
  findMethod(name) {
    if (name.endsWith(REWRITE)) {
      const prefix = name.slice(0, -REWRITE.length);
      const sibling = [...this.declared.keys(), ...Object.keys(this.signatures)].find((each) => each.slice(0, each.lastIndexOf('.')) === prefix);
      if (sibling) return [this.findMethod(sibling)[0], REWRITE];
    }
    const parts = name.split('.'); // in an app, a name starts with its module
    const [actor, method] = parts.splice(-2);
    const declared = this.declared.get(name);
    if (declared?.actor) return [declared.actor, declared.method];
    const exports = parts.length ? (this.modules.get(parts.join('.')) ?? {}) : this.exports;
    const { default: main } = exports;
    const found = [exports[actor], main?.[actor], main].find((candidate) => typeof candidate?.prototype?.[method] === 'function');
    if (!found) throw new ReferenceError(`module ${this.name} has no method ${name}; available: ${this.names()}`);
    return [found, method];
  }

  /**
   * Orders arguments to match a function's parameters, and supplies the objects for plugs and output.
   * @param {string} name @param {any[]} values the last element holds the named arguments
   * @param {() => any[]} asText returns the values again, with each number as the string that spells it
   */
  bind(name, values, asText) {
    const declared = this.declared.get(name);
    if ((declared ?? this.signatures[name])?.batch && values.at(-1)[MARKER]) return { values: [new Members(values.slice(0, -1))], routed: NOTHING };
    if (declared) return declared.bind(values);
    let named = values.pop();
    const signature = this.signatures[name] ?? { positional: name.includes('.') ? ['actor_id'] : [], named: [], rest: true };
    // A workflow step passes the object for a destructured last parameter by position.
    if (signature.named.length && values.length === signature.positional.length + 1 && isEmpty(named) && isObject(values.at(-1))) named = values.pop();
    for (const parameter of signature.strings ?? []) {
      const at = signature.positional.indexOf(parameter);
      if (isNumber(values[at])) values[at] = asText()[at];
      else if (isNumber(named[parameter])) named[parameter] = asText().findLast((object) => Object.hasOwn(object, parameter))[parameter];
    }
    if (values.length === signature.positional.length && !signature.named.length && isEmpty(named)) return { values, routed: NOTHING }; // the common case
    /** @type {Record<string, object>} */
    const routed = {};
    for (const route of ROUTES)
      if (!(route in named) && (signature.named.includes(route) || signature.positional.indexOf(route) >= values.length)) named[route] = routed[route] = {};
    const rest = values.splice(signature.positional.length);
    if (rest.length && !signature.rest) throw badArguments(`${name} takes ${signature.positional.length} positional arguments, but got ${values.length + rest.length}`);
    signature.positional.forEach((parameter, i) => {
      if (i < values.length || !(parameter in named)) return;
      while (values.length < i) values.push(undefined); // use their defaults
      values.push(named[parameter]);
      delete named[parameter];
    });
    const unknown = Object.keys(named).filter((n) => !signature.named.includes(n));
    if (unknown.length && !signature.rest) throw badArguments(`${name} has no parameter ${unknown.join(', ')}`);
    if (signature.named.length) {
      while (values.length < signature.positional.length) values.push(undefined);
      values.push(named);
    } else if (Object.keys(named).length) rest.push(named);
    return { values: [...values, ...rest], routed };
  }
}

module.exports = { Module, NOTHING, REWRITE };
