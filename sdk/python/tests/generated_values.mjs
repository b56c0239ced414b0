// Generates the values of test_value_comparison.InNodeJS, and describes what has arrived.
import { inspect } from "node:util";
import { StoredMap, call, named, step, thisCall } from "elasticcode";

class Point { x = 1; }
const SAFE = [null, true, 0.1, 2 ** 53 - 1, 1e21, NaN, -Infinity, 2n ** 53n, -(2n ** 70n), "", "é😀\0", "1234567890123456789", Buffer.from([255])];
const RISKY = [0n, 5n, 2 ** 53, -1e20, [undefined], new Date(0), new Map([[1, 2]]), new Set([1]), new Point(), new Float32Array(1), new ArrayBuffer(1), Object("a"), { toJSON: () => 1 }, /a/];

function generate(seed) {
  let state = seed + 1;
  const draw = (n) => (state = (state * 48271) % 2147483647) % n;
  let value = [...SAFE, ...RISKY][seed % (SAFE.length + RISKY.length)];
  for (let depth = draw(4); depth > 0; depth--) value = draw(2) ? [SAFE[draw(SAFE.length)], value] : { [["a", "__proto__", "constructor", "1"][draw(4)]]: value };
  return value;
}

const shown = (value) => inspect(value, { depth: null });

/** Returns a value's description, and the words that its warning or refusal must have, if any. */
export function expected(seed) {
  const leaf = RISKY[(seed % (SAFE.length + RISKY.length)) - SAFE.length];
  const problem = Array.isArray(leaf) ? "undefined" : typeof leaf === "object" ? `of type ${leaf.constructor.name}` : `a ${typeof leaf}`;
  return [shown(generate(seed)), leaf === undefined ? null : problem];
}

export const give = (seed) => generate(seed);
export const take = (value) => shown(value);

/** @durable */
export async function pass(seed) {
  await step("declared", () => new Date(0), { returns: (text) => new Date(text) });
  return await call("generated_values.take", named({ value: generate(seed) }));
}

/** @actor */
export class Box {
  entries = new StoredMap();
  state(seed) { this.value = generate(seed); }
  entry(seed) { this.entries.set(0, generate(seed)); }
  key(seed) { this.entries.set(generate(seed), 0); }
  notification(seed) { thisCall().notify(generate(seed)); }
  bytes() { this.entries.set(0, new Uint8Array(1)); }
}
