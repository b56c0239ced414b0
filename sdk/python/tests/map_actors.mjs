// The actors of test_stored_maps.py, as in map_actors.py.
import { StoredMap, actor, sleep, thisCall, watch } from "elasticcode";

/** @actor */
export class Shelf {
  entries = new StoredMap();

  async write(operations) {
    const results = [];
    for (const each of operations) results.push(await this._do(...each));
    return results;
  }

  async write_async(operations) {
    await Promise.all([1, 2, 3].map((key) => this.entries.get(key)));
    const results = await this.write(operations);
    this.entries.get("not awaited").catch(() => {});
    return results;
  }

  /** @readonly */
  read(operations) {
    return this.write(operations);
  }

  /** @durable */
  async durably(operations) {
    const results = await this.write(operations);
    await sleep("1ms");
    return results;
  }

  async _do(name, first, second, reverse, limit) {
    const { entries } = this;
    if (name === "get") return (await entries.has(first)) ? entries.get(first) : "absent";
    if (name === "range") return entries.range({ start: first ?? undefined, stop: second ?? undefined, reverse, limit: limit ?? undefined });
    if (name === "set") entries.set(first, second);
    if (name === "delete") entries.delete(first);
    if (name === "append") (await entries.get(first))?.push(second);
    if (name === "append to all") for await (const [, value] of entries.range()) value.push(first);
    if (name === "clear") for await (const [key] of entries.range()) entries.delete(key);
    if (name === "large blob") entries.set(0, Buffer.alloc(1 << 20));
    if (name === "assign") this[first] = second;
    if (name === "index") entries[first] = second;
    if (name === "size") return entries.size;
    if (name === "notify") thisCall().notify(first);
    if (name === "delete state") thisCall().deleteState();
    if (name === "fail") throw new Error(`failed with ${await entries.get(first)}`);
  }
}

/** Uses the client's watch(). */
export async function follow(id) {
  const shelf = actor("map_actors.Shelf", id);
  const first = async (watching) => {
    for await (const value of watching) return value;
  };
  await shelf.write([["notify", "early"]]);
  const watching = await watch(shelf);
  await shelf.write([["notify", 1], ["notify", 2]]);
  const seen = [await first(watching), await first(await watch(shelf, { offset: watching.offset })), await first(watching), await first(await watch(shelf, { offset: 0 }))];
  await shelf.write([["delete state"]]);
  return [...seen, await first(watching).catch((error) => error.name)];
}
