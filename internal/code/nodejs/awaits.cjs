'use strict';
// Finds a forgotten await in a module, like elasticcode/_durable/_awaits.py. It reports only values
// that can never be awaited. A value that is passed on, stored or returned may be awaited elsewhere.

/** A node of the syntax tree, https://github.com/estree/estree. @typedef {any} Node */

const [DROPPED, READ, OTHER] = [0, 1, 2]; // the uses of a value
const MAX_WARNINGS = 20;
const WAITS = ['sleep', 'event'];
const CALLS = ['call', 'step', 'shield', 'settle']; // these also run without a waiter
const DECLARING = ['.task()', '.durable()', '.webhook()'];
const DECLARATION = '.declaration()'; // the path of the value that they return
const MAP_READS = ['get', 'has', 'range'];
const PROMISE_MEMBERS = ['then', 'catch', 'finally', 'cancel'];

/** @param {Node} node @returns {string | undefined} */
const memberName = (node) => (node?.type === 'MemberExpression' && !node.computed ? node.property.name : undefined);

/** Returns the identifiers that a pattern declares. @param {Node} node @returns {Node[]} */
function declaredBy(node) {
  if (!node || node.type === 'Identifier') return node ? [node] : [];
  return (node.properties ?? node.elements ?? [node.left ?? node.argument ?? node.parameter ?? node.value]).flatMap(declaredBy);
}

class Tree {
  /** @type {Map<Node, Node>} */
  parents = new Map();
  /** The nodes that declare names, by function or program. @type {Map<Node, {name: string, by: Node}[]>} */
  scopes = new Map();
  /** @type {Map<string, Node[]>} */
  identifiers = new Map();

  /** @param {Node} program */
  constructor(program) {
    this.parents.set(program, undefined);
    for (const [node] of this.parents) {
      for (const child of Object.values(node).flat()) if (typeof child?.type === 'string') this.parents.set(child, node);
      if (node.type === 'Identifier') append(this.identifiers, node.name, node);
      const declared = [node.id, node.param, node.type.startsWith('Import') && node.local].flatMap(declaredBy);
      for (const { name } of declared) append(this.scopes, this.scopeOf(node), { name, by: node });
      if (node.body) for (const { name } of (node.params ?? []).flatMap(declaredBy)) append(this.scopes, node, { name, by: node });
    }
  }

  /** @param {Node} node @param {RegExp} type @returns {Node} */
  enclosing(node, type) {
    do node = this.parents.get(node);
    while (node && !type.test(node.type));
    return node;
  }

  /** @param {Node} node */
  scopeOf(node) {
    return this.enclosing(node, /^(Program|(Arrow)?Function(Expression|Declaration))$/);
  }

  /** Returns the nodes that declare an identifier in the nearest function that has any. @param {Node} identifier @returns {Node[]} */
  declarations(identifier) {
    for (let scope = this.scopeOf(identifier); scope; scope = this.scopeOf(scope)) {
      const found = this.scopes.get(scope)?.filter(({ name }) => name === identifier.name);
      if (found?.length) return found.map(({ by }) => by);
    }
    return [];
  }

  /** Returns the path of an expression in the package, such as ".sleep" or ".actor().add". @param {Node} node @returns {string | undefined} */
  path(node, depth = 0) {
    if (!node || depth > 12) return undefined;
    const below = (/** @type {Node} */ base, /** @type {string} */ suffix) => this.path(base, depth + 1)?.concat(suffix);
    if (node.type === 'CallExpression') {
      const path = node.callee.name === 'require' && node.arguments[0]?.value === 'elasticcode' ? '' : below(node.callee, '()');
      return DECLARING.includes(path ?? '') || (path === '.actor()' && node.arguments.length === 1 && node.arguments[0].type !== 'SpreadElement') ? DECLARATION : path;
    }
    if (node.type === 'SequenceExpression') return below(node.expressions.at(-1), ''); // compilers write (0, elasticcode.task)(…)
    if (memberName(node)) return below(node.object, `.${memberName(node)}`);
    if (node.type !== 'Identifier') return undefined;
    const [by, other] = this.declarations(node);
    if (!by || other) return !by && node.name === 'elasticcode' ? '' : undefined; // workers have this global
    const statement = this.parents.get(by);
    if (statement.source?.value === 'elasticcode') return by.imported ? `.${by.imported.name}` : '';
    if (by.type !== 'VariableDeclarator' || (statement.kind !== 'const' && by.init?.callee?.name !== 'require')) return undefined;
    const key = by.id.properties?.find((/** @type {Node} */ p) => p.value?.name === node.name)?.key.name;
    return below(by.init, by.id.name ? '' : `.${key}`);
  }

  /** Reports whether an expression is `this.NAME` of a class that sets it to a StoredMap. @param {Node} node */
  isMap(node) {
    const name = node.object?.type === 'ThisExpression' && memberName(node);
    const classOf = (/** @type {Node} */ inner) => this.enclosing(inner, /^Class(Declaration|Expression)$/);
    const owners = new Set([classOf(node)]);
    for (const owner of owners) if (owner?.superClass?.name) owners.add(this.declarations(owner.superClass)[0]);
    const values = (this.identifiers.get(name || '') ?? []).filter((each) => classOf(each) && owners.has(classOf(each))).flatMap((each) => {
      const parent = this.parents.get(each);
      const outer = this.parents.get(parent);
      return (parent.type === 'PropertyDefinition' ? parent.value : outer?.type === 'AssignmentExpression' && outer.left === parent && outer.right) || [];
    });
    return values.length > 0 && values.every((value) => value.type === 'NewExpression' && this.path(value.callee) === '.StoredMap');
  }

  /** Returns how the code uses an expression's value. @param {Node} node @param {boolean} waits the value is useless without await @returns {number} */
  use(node, waits, depth = 0) {
    const parent = this.parents.get(node);
    const passedOn = () => this.use(parent, waits, depth);
    if (parent.test === node || parent.discriminant === node) return READ;
    if (/^(TS(As|Satisfies|NonNull)|Chain)Expression$/.test(parent.type)) return passedOn();
    switch (parent.type) {
      case 'ExpressionStatement':
        return DROPPED;
      case 'UnaryExpression':
        return ['void', 'typeof'].includes(parent.operator) ? OTHER : READ;
      case 'BinaryExpression':
        return parent.operator === 'instanceof' ? OTHER : READ;
      case 'TemplateLiteral':
        return this.parents.get(parent).type === 'TaggedTemplateExpression' ? OTHER : READ;
      case 'ForOfStatement':
        return parent.await ? OTHER : READ;
      case 'MemberExpression':
        return parent.computed ? (parent.property.type === 'Literal' ? READ : OTHER) : PROMISE_MEMBERS.includes(parent.property.name) ? OTHER : READ;
      case 'LogicalExpression':
      case 'ConditionalExpression':
        if (parent.left === node && node.type === 'CallExpression') return READ;
        return waits || this.parents.get(parent).test === parent ? passedOn() : OTHER; // the code may test whether it has submitted a call
      case 'VariableDeclarator':
        if (parent.id.name) return this.useOfVariable(parent.id, waits, depth);
        return parent.id.properties?.some((/** @type {Node} */ p) => PROMISE_MEMBERS.includes(p.key?.name)) ? OTHER : READ;
      case 'AssignmentExpression':
        if (/^[-+*/]=$/.test(parent.operator)) return READ;
        if (!waits || !parent.left.name) return OTHER;
        return parent.left === node ? passedOn() : this.useOfVariable(parent.left, waits, depth);
      default:
        return OTHER;
    }
  }

  /** @param {Node} variable @param {boolean} waits @param {number} depth */
  useOfVariable(variable, waits, depth) {
    const [by] = this.declarations(variable);
    if (!by || depth > 2 || this.scopeOf(by).type === 'Program') return OTHER;
    const uses = (this.identifiers.get(variable.name) ?? []).filter((each) => {
      const { id, key, property, computed, shorthand } = this.parents.get(each);
      return each !== id && (computed || shorthand || (each !== key && each !== property)) && this.declarations(each)[0] === by;
    });
    return Math.max(DROPPED, ...uses.map((each) => this.use(each, waits, depth + 1)));
  }
}

/** @template K, V @param {Map<K, V[]>} lists @param {K} key @param {V} value */
function append(lists, key, value) {
  if (!lists.get(key)?.push(value)) lists.set(key, [value]);
}

/** An event with the option reply handles its answer even if nothing awaits it. @param {Node} options */
const mayReply = (options) => options && !options.properties?.every((/** @type {Node} */ p) => ['timeout', 'question'].includes(p.key?.name));

/** Reports whether a module declares a task, a webhook, a durable function, an actor, a limit or a topic, or gives a step a limit. @param {Node} program */
exports.hasDeclaration = (program) => {
  const tree = new Tree(program);
  const isLimitedStep = (/** @type {Node} */ call) => tree.path(call.callee) === '.step' && call.arguments[2]?.properties?.some((/** @type {Node} */ p) => p.key?.name === 'sharedLimit');
  return [...tree.parents.keys()].some((node) =>
    node.type === 'NewExpression' ? ['.Limit', '.Topic'].includes(tree.path(node.callee) ?? '') : node.type === 'CallExpression' && (tree.path(node) === DECLARATION || isLimitedStep(node)));
};

/** Returns a message for each forgotten await. @param {Node} program @returns {string[]} */
exports.forgottenAwaits = (program) => {
  const tree = new Tree(program);
  const calls = [...tree.parents.keys()].filter((node) => node.type === 'CallExpression').sort((a, b) => a.start - b.start);
  return calls.flatMap((node) => {
    const { callee } = node;
    const path = tree.path(callee)?.slice(1) ?? '';
    const isMapRead = MAP_READS.includes(memberName(callee) ?? '') && tree.isMap(callee.object);
    if (!isMapRead && !WAITS.includes(path) && !CALLS.includes(path) && !/^actor\(\)\.\w+$|^(connect|declaration)\(\)\..*\brun$/.test(path)) return [];
    const waits = isMapRead || (WAITS.includes(path) && !mayReply(node.arguments[1]));
    const use = tree.use(node, waits);
    if (use === OTHER || (use === DROPPED && !waits)) return [];
    const name = isMapRead ? `${memberName(callee.object)}.${memberName(callee)}` : path.split('.').at(-1);
    return `line ${node.loc.start.line}: ${name}() is not awaited, so the code does not ${use === READ ? 'get its result' : 'wait for it'}; add await`;
  }).slice(0, MAX_WARNINGS);
};
