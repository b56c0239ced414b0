'use strict';
// Connects an attempt to Sentry and OpenTelemetry, if the program uses them. Both register themselves
// in a global variable, through which all copies of the library cooperate.

const OPEN_TELEMETRY = Symbol.for('opentelemetry.js.api.1');
const ACTIVE_SPAN = Symbol.for('OpenTelemetry Context Key SPAN');
const SPAN_METHODS = ['addEvent', 'addLink', 'addLinks', 'end', 'recordException', 'setAttribute', 'setAttributes', 'setStatus', 'updateName'];
const HEADER_GETTER = { get: Reflect.get, keys: Object.keys };

/** @type {any} */
const globals = globalThis;

/** @typedef {import('./pipe.cjs').Target} Target */

/** Returns a span that records nothing, and only serves as a parent. @param {string} traceparent */
function remoteSpan(traceparent) {
  const [, traceId, spanId, flags] = traceparent.split('-');
  /** @type {Record<string, Function>} */
  const span = { spanContext: () => ({ traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true }), isRecording: () => false };
  for (const name of SPAN_METHODS) span[name] = () => span;
  return span;
}

/** Runs code so that its spans continue the call's trace. @param {Target} target @param {() => any} code */
function withTrace({ trace, traceState }, code) {
  const api = trace && globals[OPEN_TELEMETRY];
  if (!api?.context) return code();
  const active = api.context.active();
  const parent = active.getValue(ACTIVE_SPAN)?.spanContext();
  if (parent && !parent.isRemote && trace.includes(parent.traceId)) return code(); // a durable function has started a span around its step
  // The program's propagator may read other headers than those of the W3C.
  const context = active.setValue(ACTIVE_SPAN, remoteSpan(trace));
  const extracted = api.propagation?.extract(context, { traceparent: trace, tracestate: traceState }, HEADER_GETTER);
  return api.context.with(extracted ?? context, code);
}

/** Runs an attempt in a new isolation scope of Sentry, and in the call's trace. @param {Target} target @param {() => any} code */
function withTelemetry(target, code) {
  const sentry = globals.__SENTRY__;
  // Each version has its own entry, and init() gives it an "async context strategy".
  const strategy = sentry && Object.values(sentry).find((entry) => entry?.acs?.withIsolationScope)?.acs;
  return strategy ? strategy.withIsolationScope(() => withTrace(target, code)) : withTrace(target, code);
}

module.exports = { withTelemetry };
