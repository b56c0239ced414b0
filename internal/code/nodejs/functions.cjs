'use strict';
// Reads a module's source from standard input and writes its exported functions as JSON, like
// flow_runner/parser.py. The source is parsed, never run. The first argument is the file name. With
// the second argument `defined`, unexported functions are included too, for overrides. With
// `tagged`, only those with a tag are, for apps. The third argument is the project's edition.
// The input starts with the sources of the parser and of awaits.cjs, each followed by a NUL, since the
// parser is too large for an argument.

/**
 * A node of the syntax tree, https://github.com/estree/estree, and a module's top-level definitions by name.
 * @typedef {any} Node
 * @typedef {Map<string, {at: Node, value: Node}>} Definitions
 * @typedef {{name: string, kind: number, has_default: boolean, default_text: string, type: string}} Parameter
 */

const [POSITIONAL_OR_KEYWORD, VAR_POSITIONAL, KEYWORD_ONLY] = [1, 2, 3]; // as in flow.v1.ArgumentKind

const file = process.argv[1] ?? '';
const edition = Number(process.argv[3] ?? 0);
const [parserSource, awaitsSource, ...parts] = require('node:fs').readFileSync(0, 'utf8').split('\0');
const text = parts.join('\0').replace(/^\uFEFF/, '');
/** https://babeljs.io/docs/babel-parser @type {any} */
const babel = {};
require('node:vm').compileFunction(parserSource, ['exports'])(babel);
const awaits = /** @type {typeof import('./awaits.cjs')} */ ({});
require('node:vm').compileFunction(awaitsSource, ['exports'])(awaits);

const isFunction = (/** @type {Node} */ node) => ['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression'].includes(node?.type);
const isClass = (/** @type {Node} */ node) => ['ClassDeclaration', 'ClassExpression'].includes(node?.type);
const isPublic = (/** @type {string} */ name) => name !== '' && !name.startsWith('_');

/** Returns an error for a mistake in the module. @param {Node} node @param {string} message */
const mistake = (node, message) => Object.assign(new Error(message), { loc: node.loc.start });

/** Parses as Node.js does. If the extension is ambiguous, CommonJS is tried first. @returns {{program: Node, comments: Node[]}} */
function parse() {
  const typed = /\.[mc]?ts$/.test(file) ? ['typescript', 'decorators-legacy', 'decoratorAutoAccessors'] : [];
  const options = { attachComment: false, plugins: [['estree', { classFeatures: true }], 'deprecatedImportAssert', 'explicitResourceManagement', ...typed] };
  const script = () => babel.parse(text, { ...options, sourceType: 'script', allowReturnOutsideFunction: true, allowNewTargetOutsideFunction: true });
  const module = () => babel.parse(text, { ...options, sourceType: 'module' });
  if (/\.cjs$/.test(file)) return script();
  if (/\.m[jt]s$/.test(file)) return module();
  try {
    return script();
  } catch {
    return module();
  }
}

/** Removes type assertions, as in `f satisfies Handler`. @param {Node} node @returns {Node} */
const untyped = (node) => (/^TS(AsExpression|SatisfiesExpression|TypeAssertion|NonNullExpression)$/.test(node?.type) ? untyped(node.expression) : node);

const nameOf = (/** @type {Node} */ key) => (key.type === 'Identifier' ? key.name : typeof key.value === 'string' ? key.value : '');

/** Returns a module's top-level definitions by name, with their statements and values. @param {Node[]} body */
function definitions(body) {
  /** @type {Definitions} */
  const found = new Map();
  for (const outer of body) {
    const node = outer.type.startsWith('Export') && outer.declaration ? outer.declaration : outer;
    if ((isFunction(node) || isClass(node)) && node.id) found.set(node.id.name, { at: outer, value: node });
    if (node.type !== 'VariableDeclaration') continue;
    for (const d of node.declarations) if (d.id.type === 'Identifier') found.set(d.id.name, { at: outer, value: untyped(d.init) });
  }
  return found;
}

/**
 * Resolves a value to a function. A wrapped function is assumed to have the original's parameters.
 * @param {Node} value @param {Definitions} defined @returns {Node}
 */
function functionOf(value, defined, depth = 0) {
  value = untyped(value);
  if (isFunction(value)) return value;
  if (value?.type === 'Identifier' && depth < 9) return functionOf(defined.get(value.name)?.value, defined, depth + 1);
  if (value?.type === 'CallExpression') for (const a of value.arguments) if (functionOf(a, defined, depth + 1)) return functionOf(a, defined, depth + 1);
  return null;
}

/** Resolves a value to a class and its statement. @param {Node} value @param {Definitions} defined @param {Node} at */
function classOf(value, defined, at) {
  const found = value?.type === 'Identifier' ? defined.get(value.name) : { at, value };
  return isClass(found?.value) ? found : undefined;
}

/**
 * Yields the name, value and displayed statement of each export.
 * @param {Node[]} body @param {Definitions} defined @returns {Generator<[string, Node, Node]>}
 */
function* exported(body, defined) {
  for (const node of body) {
    if (node.type === 'ExportNamedDeclaration' && !node.source && node.exportKind !== 'type') {
      const { declaration } = node;
      if (isFunction(declaration) || isClass(declaration)) yield [declaration.id.name, declaration, node];
      for (const d of declaration?.declarations ?? []) if (d.id.type === 'Identifier') yield [d.id.name, d.init, node];
      for (const s of node.specifiers) if (s.exportKind !== 'type') yield [nameOf(s.exported), s.local, defined.get(s.local.name)?.at ?? node];
    } else if (node.type === 'ExportDefaultDeclaration') yield* whole(node.declaration, node, defined);
    else if (node.type === 'TSExportAssignment') yield* whole(node.expression, node, defined);
    else if (node.type === 'ExpressionStatement') yield* assigned(node.expression, node, defined);
  }
}

/**
 * Yields the exports of module.exports = ... and exports.name = ..., including chained assignments.
 * @param {Node} e @param {Node} node @param {Definitions} defined @returns {Generator<[string, Node, Node]>}
 */
function* assigned(e, node, defined) {
  if (e.type !== 'AssignmentExpression') return;
  const { left, right } = e;
  const isExports = (/** @type {Node} */ n) => (n.type === 'Identifier' && n.name === 'exports') || (n.type === 'MemberExpression' && n.object.name === 'module' && nameOf(n.property) === 'exports');
  if (right.type === 'AssignmentExpression') yield* assigned(right, node, defined);
  else if (isExports(left)) yield* whole(right, node, defined);
  else if (left.type === 'MemberExpression' && isExports(left.object)) yield [nameOf(left.property), right, node];
}

/**
 * Yields the exports of a whole value: an object of functions, or one function.
 * @param {Node} value @param {Node} node @param {Definitions} defined @returns {Generator<[string, Node, Node]>}
 */
function* whole(value, node, defined) {
  value = untyped(value);
  const object = value.type === 'Identifier' ? (defined.get(value.name)?.value ?? value) : value;
  if (object.type === 'ObjectExpression') {
    for (const p of object.properties) if (p.type === 'Property' && !p.computed) yield [nameOf(p.key), p.value, defined.get(p.value.name)?.at ?? p];
    return;
  }
  const main = functionOf(value, defined) ?? classOf(value, defined, node)?.value;
  if (!main) return;
  const stem = file.replace(/.*\//, '').replace(/\.\w+$/, '').replace(/[^\p{L}\p{N}_]/gu, '_');
  yield [main.id?.name ?? (value.type === 'Identifier' ? value.name : stem), value, defined.get(value.name)?.at ?? node];
}

/** Reports whether a function handles a missing parameter, as in options ?? {}, {...options}, typeof options. @param {string} name @param {string} body */
function maySpare(name, body) {
  const n = name.replace(/\$/g, '\\$&');
  return new RegExp(`(\\.\\.\\.|typeof\\s+|!)${n}(?![\\w$])|(?<![\\w$.])${n}\\s*(\\?\\?|\\?\\.|\\|\\||[!=]==?\\s*(undefined|null|void)\\b)`).test(body);
}

/** Returns a parameter's TypeScript annotation, such as "?: number". @param {Node} target */
const annotationOf = ({ optional, typeAnnotation }) => (optional ? '?' : '') + (typeAnnotation ? text.slice(typeAnnotation.start, typeAnnotation.end) : '');

/** Returns a parameter's JSDoc type as a TypeScript annotation: https://jsdoc.app/tags-param. @param {string} name @param {string} doc */
function documented(name, doc, member = false) {
  for (const [, type, bracket, path] of doc.matchAll(/@param\s+\{([^{}]*)\}\s+(\[?)([\w$.]+)/g))
    if ((member ? path.replace(/^[^.]*\./, '') : path) === name) return `${bracket || type.endsWith('=') ? '?' : ''}:${type.replace(/=$/, '')}`;
  return '';
}

/** Returns a member's annotation in a flat type like {a: number; b?: string}. @param {string} name @param {string} annotation */
function memberOf(name, annotation) {
  const members = /^:\s*\{([^{}()]*)\}$/.exec(annotation.replace(/\/\*[^]*?\*\/|\/\/.*/g, ''))?.[1] ?? '';
  for (const [, found, declared] of members.replace(/\s*\|\s*/g, '|').matchAll(/([\w$]+)\s*(\??:[^;,\n]+)/g)) if (found === name) return declared;
  return '';
}

/** Reports whether a declared type accepts undefined. An empty one does. @param {string} type */
const allowsUndefined = (type) => !type.trim() || type.split('|').some((part) => /^(any|unknown|undefined|void|[*?])$/.test(part.trim()));

/** Returns a function's parameters. A destructured last parameter, {one, two = 2}, becomes named ones. @param {Node} f @param {string} doc */
function parameters(f, doc) {
  const declared = f.params.filter((/** @type {Node} */ p) => p.name !== 'this');
  /** @type {Parameter[]} */
  const all = [];
  const add = (/** @type {string} */ name, /** @type {number} */ kind, /** @type {Node} */ preset = undefined, annotation = '', optional = false) => {
    const absent = optional || annotation.startsWith('?') ? 'undefined' : '';
    const shown = preset ? text.slice(preset.start, preset.end).slice(0, 1000) : absent;
    const type = annotation.replace(/^\??\s*:?/, '');
    // JavaScript passes undefined for a missing argument, so only a type makes one required. Without
    // has_default, a call can omit the argument, but a gate still waits for it.
    const omittable = kind !== VAR_POSITIONAL && allowsUndefined(type);
    all.push({ name, kind, has_default: shown !== '', default_text: shown || (omittable ? 'undefined' : ''), type });
  };
  const one = (/** @type {Node} */ p, /** @type {number} */ i) => {
    const preset = p.type === 'AssignmentPattern' ? p.right : undefined;
    const target = preset ? p.left : p;
    const annotation = annotationOf(target);
    if (p.type === 'RestElement') add(nameOf(p.argument) || 'rest', VAR_POSITIONAL);
    else if (target.type === 'ObjectPattern' && i === declared.length - 1 && target.properties.every((/** @type {Node} */ q) => q.type === 'Property' && !q.computed)) {
      for (const { key, value } of target.properties) {
        const name = nameOf(key);
        const optional = preset?.properties?.length === 0 || (value.type === 'Identifier' && maySpare(value.name, inner));
        add(name, KEYWORD_ONLY, value.type === 'AssignmentPattern' ? value.right : undefined, memberOf(name, annotation) || documented(name, doc, true), optional);
      }
    } else {
      const name = nameOf(target) || `argument${i + 1}`;
      add(name, POSITIONAL_OR_KEYWORD, preset, annotation || documented(name, doc), target.type === 'Identifier' && maySpare(name, inner));
    }
  };
  const inner = text.slice(f.body.start, f.body.end);
  declared.forEach(one);
  if (f.type !== 'ArrowFunctionExpression' && /\barguments\b/.test(inner) && !all.some((p) => p.kind === VAR_POSITIONAL)) add('arguments', VAR_POSITIONAL);
  return all;
}

/** What a function receives instead of each type that JSON cannot represent. @type {Record<string, string>} */
const RECEIVED = { Date: 'string', Set: 'T[]', ReadonlySet: 'T[]', Map: 'Record<string, T>', ReadonlyMap: 'Record<string, T>' };
const CONTAINERS = ['Array', 'ReadonlyArray', 'Record', 'Partial', 'Readonly', 'Required', 'NonNullable'];
/** The module's own types and imports by name. They hide the built-in types. @type {Map<string, Node>} */
const ownTypes = new Map();

/** @param {Node[]} body */
function findOwnTypes(body) {
  for (const outer of body) {
    const node = outer.declaration ?? outer;
    if (node.id?.name && (node.type.startsWith('TS') || isClass(node))) ownTypes.set(node.id.name, node);
    if (node.type === 'ImportDeclaration') for (const { local } of node.specifiers) ownTypes.set(local.name, local);
  }
}

/** Returns a name from RECEIVED that a type requires, at any depth, or "". @param {Node} type @param {Set<Node>} seen @returns {string} */
function lostType(type, seen = new Set()) {
  if (!type || seen.has(type)) return '';
  seen.add(type);
  const first = (/** @type {Node[]} */ parts) => parts.map((part) => lostType(part, seen)).find(Boolean) ?? '';
  switch (type.type) {
    case 'TSTypeReference': {
      const { name } = type.typeName;
      if (ownTypes.has(name)) return lostType(ownTypes.get(name), seen);
      return Object.hasOwn(RECEIVED, name) ? name : CONTAINERS.includes(name) ? first((type.typeArguments ?? type.typeParameters)?.params ?? []) : '';
    }
    case 'TSUnionType': // `Date | string` already describes what arrives
      return first(type.types.filter((/** @type {Node} */ part) => part.typeName?.name !== 'Date' || !type.types.some((/** @type {Node} */ other) => other.type === 'TSStringKeyword')));
    case 'TSFunctionType':
    case 'TSMethodSignature':
      return '';
    case 'TSInterfaceDeclaration':
      return first(type.body.body);
    default:
      return first(type.types ?? type.members ?? type.elementTypes ?? [type.elementType ?? type.typeAnnotation]);
  }
}

/** Describes a parameter whose arguments would never have the declared type, or returns "". @param {string} name @param {Node} f @param {string} doc */
function mistypedParameter(name, f, doc) {
  for (const [i, p] of f.params.entries()) {
    const target = p.type === 'AssignmentPattern' ? p.left : p;
    const parameter = nameOf(target.argument ?? target) || String(i + 1);
    const inDoc = /^\??:\s*(\w+)(<.*>|\[\])*\s*$/.exec(documented(parameter, doc))?.[1] ?? '';
    const lost = target.typeAnnotation ? lostType(target.typeAnnotation) : Object.hasOwn(RECEIVED, inDoc) && !ownTypes.has(inDoc) && inDoc;
    if (lost && parameter !== 'this')
      return `line ${p.loc.start.line}: parameter ${parameter} of ${name} is declared with ${lost}, but arguments arrive as JSON; declare ${RECEIVED[lost]} instead, and convert the value in the function`;
  }
  return '';
}

const textOf = (/** @type {Node} */ comment) => (comment.type.endsWith('Block') ? comment.value.replace(/^\s*\*+ ?/gm, '') : comment.value).trim();

/** The comments that describe a function, class or method, with the tags that apply to it. @type {Map<Node, string[]>} */
const attached = new Map();

/**
 * Returns the comment directly before a statement. From edition 3 on, it includes the comments above that one, up to an empty line.
 * @param {Node} node @param {Node[]} comments @param {string[]} tags those that apply to the statement
 */
function commentOf(node, comments, tags) {
  const last = comments.findLastIndex((c) => c.end <= node.start);
  if (last < 0 || text.slice(comments[last].end, node.start).trim()) return '';
  const startsLine = (/** @type {Node} */ c) => !text.slice(c.start - c.loc.start.column, c.start).trim();
  let first = last;
  while (edition >= 3 && first > 0 && startsLine(comments[first - 1]) && /^[^\S\n]*\n?[^\S\n]*$/.test(text.slice(comments[first - 1].end, comments[first].start))) first--;
  const own = comments.slice(first, last + 1);
  for (const comment of own) attached.set(comment, [...(attached.get(comment) ?? []), ...tags]);
  return own.map(textOf).filter((part) => edition < 3 || !/^(eslint-|prettier-ignore|biome-ignore|@ts-)/.test(part)).join('\n');
}

const SETTING = /([A-Za-z_]\w*)=(?:"([^"\n]*)"|'([^'\n]*)'|(\S*))/g;
const TAG = new RegExp(`(?<!\\S)@(task|durable|actor|readonly|webhook)(?!\\S)((?:\\s+${SETTING.source})*)`, 'g');
// Only these two settings can omit their values. Any other word after a tag begins the description.
const BARE_SWITCH = new RegExp(`(?<!\\S)@actor(?:\\s+${SETTING.source})*\\s+run(?:_a|A)head(?!\\S)`, 'g');
// A description can also begin with this word, so only settings may follow it on its line.
const OTHER_SETTING = `(?:${SETTING.source}|run(?:_a|A)head)`;
const BARE_ALONE = new RegExp(`(?<!\\S)@(?:task|actor|durable|readonly|webhook)(?:\\s+${OTHER_SETTING})*\\s+alone(?=[ \\t]+(?:@|${OTHER_SETTING})|\\s*$)`, 'gm');

/** Splits a comment into its description, this product's tags, and their settings. @param {string} comment */
function readComment(comment) {
  comment = comment.replace(BARE_ALONE, '$&=true').replace(BARE_SWITCH, '$&=true');
  const tags = [...comment.matchAll(TAG)];
  const settings = tags.flatMap((tag) => [...tag[2].matchAll(SETTING)]).filter((word) => word[4] !== 'null');
  return {
    doc: comment.replace(TAG, '').trim(),
    has: (/** @type {string} */ name) => tags.some((tag) => tag[1] === name),
    settings: settings.map(([, name, double, single, bare]) => ({ name: name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`), value: double ?? single ?? bare })),
  };
}

/** Where each tag applies. @type {Record<string, string>} */
const PLACES = {
  task: "an exported function or an actor's public method",
  durable: "an exported function or an actor's public method",
  actor: 'an exported class',
  readonly: "an actor's public method",
  webhook: 'an exported function',
};

/** Reports whether two words differ by at most one added, removed, replaced or swapped letter. @param {string} a @param {string} b */
function isNear(a, b) {
  let same = 0;
  while (same < a.length && a[same] === b[same]) same++;
  const [x, y] = [a.slice(same), b.slice(same)];
  return x.slice(1) === y.slice(1) || x.slice(1) === y || x === y.slice(1) || x[1] + x[0] + x.slice(2) === y;
}

/** Describes the tags of a comment that have no effect. It needs the complete map `attached`. @param {Node} comment @returns {Generator<string>} */
function* ignoredTags(comment) {
  const [body, applicable] = [textOf(comment), attached.get(comment)];
  const isDoc = comment.type.endsWith('Block') && comment.value.startsWith('*');
  for (const { 0: written, 1: word, index } of body.matchAll(/(?<!\S)@([A-Za-z]+)(?![\w/-])\S*/g)) {
    const tag = Object.keys(PLACES).find((name) => isNear(word.toLowerCase(), name));
    const isProse = !(isDoc ? /(^|[.\n]|@\w+|=\S+)\s*$/ : /(^|\n)\s*$/).test(body.slice(0, index));
    if (!tag || isProse || (tag === 'readonly' && !applicable)) continue; // JSDoc has its own @readonly
    const at = `line ${comment.loc.start.line}: ${written}`;
    if (written !== `@${tag}`) {
      if (applicable) yield `${at} is not a tag; write @${tag}, followed by any settings as name=value`;
    } else if (!applicable?.includes(tag)) yield `${at} has no effect here; move it to the comment directly above ${PLACES[tag]}`;
    else if (/^[ \t]+[a-z]\w*(:| +=)/.test(body.slice(index).replace(TAG, ''))) yield `${at} has a setting that cannot be read; write name=value, without spaces`;
  }
}

/** The bindings that relative imports create. A namespace has no name. @type {Map<string, {from: string, name?: string}>} */
const imports = new Map();
/** The durable functions' direct calls of imported functions. @type {{caller: string, callee: string, from: string, line: number}[]} */
const importedCalls = [];

/** @param {Node[]} body */
function findImports(body) {
  const add = (/** @type {Node} */ local, /** @type {unknown} */ from, /** @type {Node} */ key) => {
    if (local?.name && typeof from === 'string' && from.startsWith('.')) imports.set(local.name, { from, name: key && nameOf(key) });
  };
  for (const node of body) {
    if (node.type === 'ImportDeclaration') for (const { local, imported } of node.specifiers) add(local, node.source.value, imported);
    for (const { id, init } of node.declarations ?? [])
      if (init?.callee?.name === 'require') for (const { key, value } of id.properties ?? [{ value: id }]) add(value, init.arguments[0]?.value, key);
  }
}

/** Yields a syntax node and all nodes below it. @param {Node} root @returns {Generator<Node>} */
function* walk(root) {
  const nodes = [root];
  for (const node of nodes) {
    yield node;
    for (const value of Object.values(node)) for (const child of Array.isArray(value) ? value : [value]) if (typeof child?.type === 'string') nodes.push(child);
  }
}

/** A warning for each place where a durable function may hide its cancellation. @type {string[]} */
const unsettled = [];

/** Notes the uses of Promise.allSettled outside steps and shields. A computed member may be that method too. @param {string} name @param {Node[]} nodes */
function noteUnsettled(name, nodes) {
  const exempt = nodes.filter(({ type, callee }) => type === 'CallExpression' && ['step', 'shield'].includes(callee.name ?? callee.property?.name));
  for (const { type, object, property, computed, start, end, loc } of nodes) {
    if (type !== 'MemberExpression' || object.name !== 'Promise' || exempt.some((call) => call.start <= start && end <= call.end)) continue;
    const member = computed ? property.value : property.name;
    if (member === undefined || member === 'allSettled')
      unsettled.push(`line ${loc.start.line}: warning: ${name} is durable and ${member ? 'uses' : 'may use'} Promise.allSettled, which hides a cancellation; use settle() from elasticcode`);
  }
}

/** Throws unless a function can be replayed. @param {string} name @param {Node} f @param {Set<string>} tasks the local names of the module's public functions */
function checkDurable(name, f, tasks) {
  if (f.generator) throw mistake(f, `${name} is durable, so it cannot be a generator`);
  if (!f.async) throw mistake(f, `${name} is durable, so it must be async`);
  const nodes = [...walk(f)];
  noteUnsettled(name, nodes);
  const patterns = nodes.flatMap((node) => [node === f ? null : node.id, node.param, ...(isFunction(node) ? node.params : [])]).filter(Boolean);
  const local = new Set(patterns.flatMap((pattern) => [...walk(pattern)].map((node) => node.name)));
  // The nested functions may be steps, which a replay skips.
  const hasSteps = nodes.some(({ type, callee }) => type === 'CallExpression' && (callee.name ?? callee.property?.name) === 'step');
  const closures = new Set(hasSteps ? nodes.filter((node) => node !== f && isFunction(node)).flatMap((node) => [...walk(node)]) : []);
  for (const { type, callee } of nodes.filter((node) => !closures.has(node))) {
    const called = type === 'CallExpression' && (callee.name ?? (callee.object?.name === 'exports' && nameOf(callee.property)));
    if (tasks.has(called) && !local.has(called))
      throw mistake(callee, `${name} is durable, and calls ${called} directly, so every replay would run it again; write await call("PROCESSOR.${called}", …), or stop exporting it if it has no side effects`);
    const binding = type === 'CallExpression' && (callee.object ?? callee).name;
    const imported = local.has(binding) ? undefined : imports.get(binding);
    if (imported) importedCalls.push({ caller: name, callee: imported.name ?? nameOf(callee.property ?? callee), from: imported.from, line: callee.loc.start.line });
  }
}

/** Yields the members of a class, after those of its base classes in this module. @param {Node} node @param {Definitions} defined @returns {Generator<Node>} */
function* membersOf(node, defined, depth = 0) {
  const base = depth < 9 && classOf(node.superClass, defined, node);
  if (base) yield* membersOf(base.value, defined, depth + 1);
  yield* node.body.body;
}

/** Messages about the methods that get no socket, and inherited data that is not stored. They never fail a deployment. @type {string[]} */
const unserved = [];

/** Notes the methods of an actor that this reader cannot see or does not serve. @param {string} actor @param {Node} node @param {Definitions} defined */
function noteUnserved(actor, node, defined, depth = 0) {
  const note = (/** @type {number} */ at, /** @type {string} */ what) => unserved.push(`line ${text.slice(0, at).split('\n').length}: ${actor} has no socket for ${what}`);
  for (const { kind, key, static: isStatic } of node.body.body)
    if (kind === 'method' && !isStatic && key.type === 'Literal' && isPublic(nameOf(key))) note(key.start, `the method ${key.raw}; write its name without quotes`);
  const own = node.id?.name.replaceAll('$', '\\$');
  const added = own ? text.search(new RegExp(`^(Object\\.assign\\(\\s*${own}\\.prototype\\b|${own}\\.prototype\\.[A-Za-z]\\w*\\s*=)`, 'm')) : -1;
  if (added >= 0) note(added, 'the methods that are assigned to a prototype; define them in the class');
  const base = depth < 9 && classOf(node.superClass, defined, node);
  const name = node.superClass && text.slice(node.superClass.start, node.superClass.end).split('\n')[0];
  if (base) noteUnserved(actor, base.value, defined, depth + 1);
  else if (/^(Map|Set|WeakMap|WeakSet|Date)$/.test(name)) unserved.push(`line ${node.superClass.loc.start.line}: warning: the data that ${actor} inherits from ${name} is not stored; keep it in a public property`);
  else if (name && !/\b(EventEmitter|EventTarget|Object)$/.test(name))
    note(node.superClass.start, `the methods that it inherits from ${name}, which is not a class in this file; to serve one, override it and call super`);
}

/** Throws if an actor's class cannot be activated, or shares state between actors. @param {string} actor @param {Node[]} members */
function checkActor(actor, members) {
  const constructor = members.findLast((member) => member.kind === 'constructor');
  const required = constructor?.value.params.map((/** @type {Node} */ p) => p.parameter ?? p).find((/** @type {Node} */ p) => !p.optional && !['AssignmentPattern', 'RestElement'].includes(p.type));
  if (required) throw mistake(required, `the constructor of the actor ${actor} cannot require arguments; its ID is thisCall().actorId`);
  for (const member of members)
    if (member.static && !member.readonly && isPublic(nameOf(member.key ?? {})) && member.key.type === 'Identifier' && ['ArrayExpression', 'ObjectExpression', 'NewExpression'].includes(member.value?.type))
      throw mistake(member, `${actor}.${member.key.name} is static, so it is shared between actors and is not stored; remove static, or start its name with _`);
}

/** Returns the type and the default of a field whose value is JSON or a string. @param {Node} node */
function literalSchema(node) {
  try {
    const value = typeof node.value === 'string' ? node.value : JSON.parse(text.slice(node.start, node.end));
    return value === null ? { default: null } : { type: Array.isArray(value) ? 'array' : typeof value, 'x-inferred': true, default: value };
  } catch {
    return {};
  }
}

/** Returns the schema of an actor's state, as in docs/internals/worker-protocol.md. @param {Node[]} members @param {boolean} isOpen */
function stateSchema(members, isOpen) {
  const [properties, maps] = [Object.create(null), Object.create(null)];
  const add = (/** @type {Node} */ key, /** @type {Node} */ value, /** @type {object} */ otherwise) => {
    const name = nameOf(key);
    if (!isPublic(name) || name in maps || isFunction(value) || members.some((each) => each.kind && nameOf(each.key) === name)) return;
    if (value?.type === 'NewExpression' && text.slice(value.callee.start, value.callee.end).endsWith('StoredMap')) {
      maps[name] = { key: {}, value: {} };
      delete properties[name];
    } else {
      properties[name] = value ? { ...literalSchema(untyped(value)), 'x-constructor': true } : (properties[name] ?? otherwise);
    }
  };
  const own = members.filter((member) => member.key && !member.static && !member.computed);
  for (const member of own) if (member.type === 'PropertyDefinition') add(member.key, member.value, {});
  for (const member of own)
    for (const node of walk(member)) {
      const target = node.type === 'AssignmentExpression' ? node.left : undefined;
      if (target?.object?.type === 'ThisExpression' && !target.computed) add(target.property, member.kind === 'constructor' ? node.right : undefined, { 'x-assigned': true });
      if (member.kind === 'constructor' && ['CallExpression', 'TSParameterProperty'].includes(node.type)) isOpen = true;
    }
  return JSON.stringify({ type: 'object', properties, 'x-maps': maps, 'x-open': isOpen });
}

/**
 * Yields the public methods of an actor's class.
 * @param {string} actor @param {{at: Node, value: Node}} definition @param {Definitions} defined @param {Node[]} comments @param {Set<string>} tasks
 */
function* methods(actor, { at, value }, defined, comments, tasks) {
  const { has, settings: shared } = readComment(commentOf(at, comments, ['actor']));
  if (!has('actor')) return;
  commentOf(at, comments, ['task']); // its settings apply to all methods
  if (shared.some(({ name }) => name === 'name')) throw mistake(at, 'the name of an actor cannot be set, because it comes from the export; to keep its state after a rename, write export { NewName as OldName }');
  const members = [...membersOf(value, defined)];
  checkActor(actor, members);
  noteUnserved(actor, value, defined);
  let state = stateSchema(members, Boolean(value.superClass));
  for (const member of members) {
    const hidden = member.static || member.computed || member.key?.type !== 'Identifier' || ['private', 'protected'].includes(member.accessibility);
    if (hidden || !isPublic(member.key.name) || !isFunction(member.value)) continue;
    const [name, f] = [`${actor}.${member.key.name}`, member.value];
    if (member.type === 'PropertyDefinition') throw mistake(member, `${name} is a property; write it as a method, or start its name with _`);
    if (member.kind !== 'method') continue;
    const { doc, has, settings } = readComment(commentOf(member, comments, ['task', 'durable', 'readonly']));
    if (has('webhook')) throw mistake(member, `${name} is a method of an actor, so it cannot be a webhook; write a plain function that calls it`);
    if (f.generator) throw mistake(member, `${name} is a method of an actor, so it cannot be a generator`);
    if (has('durable') && has('readonly')) throw mistake(member, `${name} cannot be both @readonly and @durable`);
    if (has('durable')) checkDurable(name, f, tasks);
    const own = parameters(f, doc);
    if (own.some((p) => p.name === 'actor_id')) throw mistake(member, `${name} cannot have a parameter named actor_id; use thisCall().actorId`);
    const id = { name: 'actor_id', kind: POSITIONAL_OR_KEYWORD, has_default: false, default_text: '', type: 'string | bigint' };
    const kind = has('durable') ? 'durable_method' : has('readonly') ? 'readonly_method' : 'method';
    yield { name, kind, doc, source: text.slice(member.start, member.end), settings: [...shared, ...settings], parameters: [id, ...own], mistyped: mistypedParameter(name, f, doc), state_schema: state };
    state = '';
  }
}

/**
 * Returns the members that describe a webhook. Its one argument is the request, even if the function destructures or ignores it.
 * @param {string} name @param {Node} at @param {{name: string, value: string}[]} all the settings of the webhook and of its socket
 */
function webhookOf(name, at, all) {
  const { verify = '', secret = '', wait = 'false', methods = '' } = Object.fromEntries(all.map((setting) => [setting.name, setting.value]));
  if (wait !== 'true' && wait !== 'false') throw mistake(at, `the setting "wait" of the webhook ${name} must be true or false`);
  const list = (/** @type {string} */ items) => items.split(/[, ]+/).filter(Boolean);
  return {
    webhook: { verify, secrets: list(secret), wait: wait === 'true', methods: list(methods.toUpperCase()) },
    settings: all.filter((setting) => !['verify', 'secret', 'wait', 'methods'].includes(setting.name)),
    parameters: [{ name: 'request', kind: POSITIONAL_OR_KEYWORD, has_default: false, default_text: '', type: '' }],
  };
}

/** Moves the setting pure, which only flowcli uses, out of a function's settings. @param {{name: string, settings: {name: string, value: string}[]}} f */
function withPurity(f) {
  const { value = 'false' } = f.settings.findLast(({ name }) => name === 'pure') ?? {};
  if (value !== 'true' && value !== 'false') throw new Error(`the setting "pure" of ${f.name} must be true or false`);
  return { ...f, settings: f.settings.filter(({ name }) => name !== 'pure'), ...(value === 'true' && { pure: true }) };
}

/** Stands for the declarations of a single module, which only a worker can list. */
const PLACEHOLDER = { name: 'declarations.*', settings: [] };

/** Reports whether a module may export values that it has created elsewhere, as an index file or a bundle does. @param {Node[]} body @param {[string, Node, Node][]} exports @param {Definitions} defined */
function mayExportDeclarations(body, exports, defined) {
  const isCall = (/** @type {Node} */ value) => (defined.get(value?.name)?.value ?? untyped(value))?.type === 'CallExpression';
  return text.includes('elasticcode') || body.some((node) => node.source && node.type.startsWith('Export')) || exports.some(([, value]) => isCall(value));
}

/** Explains a syntax error if a step in a tag's cron expression has ended its comment. @param {any} error */
function explainCron(error) {
  const found = error instanceof SyntaxError && /\/\*(?:(?!\*\/)[^])*?@(?:task|durable|webhook)\b(?:(?!\*\/)[^])*?\bcron=["'][^"'\n]*\*\//.exec(text);
  if (!found) return error;
  const line = text.slice(0, found.index + found[0].length).split('\n').length;
  return mistake({ loc: { start: { line } } }, 'the "*/" in the cron expression ends the comment; put the tag in a // comment, or declare the function with task({ name, cron, run })');
}

function readModule() {
  const { program, comments } = parse();
  const defined = definitions(program.body);
  findOwnTypes(program.body);
  findImports(program.body);
  const forOverrides = process.argv[2] === 'defined';
  /** @type {[string, Node, Node][]} */
  const listed = forOverrides ? [...defined].map(([name, { at, value }]) => [name, value, at]) : [...exported(program.body, defined)];
  const all = listed.filter(([name]) => isPublic(name));
  const tasks = new Set(forOverrides ? [] : all.filter(([, value]) => functionOf(value, defined)).map(([name, value]) => (value.type === 'Identifier' ? value.name : name)));
  const found = new Map();
  for (const [name, value, at] of all) {
    const definition = forOverrides ? undefined : classOf(untyped(value), defined, at);
    for (const method of definition ? methods(name, definition, defined, comments, tasks) : []) found.set(method.name, method);
    const f = functionOf(value, defined);
    if (!f) continue;
    // With exports.f = f, the comment can be above either statement.
    const above = (/** @type {Node} */ statement) => commentOf(statement, comments, ['task', 'durable', 'webhook']);
    const { doc, has, settings } = readComment(above(at) || above(defined.get(value.name)?.at ?? at));
    if (process.argv[2] === 'tagged' && !has('task') && !has('durable') && !has('webhook')) continue;
    if (has('durable')) checkDurable(name, f, tasks);
    const kind = has('durable') ? 'durable' : f.generator ? 'generator' : 'plain';
    found.set(name, { name, kind, doc, source: text.slice(at.start, at.end), settings, parameters: parameters(f, doc), mistyped: mistypedParameter(name, f, doc), ...(has('webhook') && webhookOf(name, at, settings)) });
  }
  const usesLimit = [...found.values()].flatMap((f) => f.settings).some(({ name }) => name === 'shared_limit'); // only a worker sees its declaration
  if (process.argv[2] === 'exported' && (found.size ? usesLimit || (text.includes('elasticcode') && awaits.hasDeclaration(program)) : mayExportDeclarations(program.body, listed, defined)))
    found.set(PLACEHOLDER.name, PLACEHOLDER);
  const unawaited = text.includes('elasticcode') ? awaits.forgottenAwaits(program) : [];
  return { functions: [...found.values()].map(withPurity), ignored_tags: comments.flatMap((comment) => [...ignoredTags(comment)]), imported_calls: importedCalls, unserved, unawaited, unsettled };
}

let answer;
try {
  answer = readModule();
} catch (thrown) {
  const error = explainCron(thrown);
  answer = { error: `${error.loc ? `line ${error.loc.line}: ` : ''}${error.message}` };
}
process.stdout.write(JSON.stringify(answer));
