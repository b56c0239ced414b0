import { readFileSync, writeFileSync } from "node:fs";
import { blob, call, directory, event, file, thisCall, type Directory, type File, type Shaped } from "elasticcode";

export const echo = (value: any) => value;
export const sum = (array: Shaped<Float64Array>) => array.reduce((a, b) => a + b, 0);
export const ones = (n: number) => blob(new Float64Array(n).fill(1));
export const read = async (input: File) => [input.path, readFileSync(input.path, "utf8"), await input.text()];
export const copy = (input: File, tree: Directory) => ({ input: file(input.path), tree: directory(tree.path) });
export const nested = async (input: File) => [await call("media.echo", input), await call("media.sum", ones(1e5))];

export function overwrite(input: File) {
  writeFileSync(input.path, "changed");
  return input;
}

export function plot(input: File) {
  thisCall().artifact("plot.png", Buffer.from("first"));
  thisCall().artifact("plot.png", Buffer.from("second"));
  thisCall().artifact("input.txt", input);
  throw new Error("diverged");
}

/** The first attempt crashes after two items. */
export async function* frames(last: File) {
  const { attempt, checkpoint, lastCheckpoint } = thisCall();
  for (let i = lastCheckpoint ? lastCheckpoint[0] + 1 : 0; i < 3; i++) {
    if (i === 2 && attempt === 1) process.kill(process.pid, "SIGKILL");
    checkpoint(Buffer.alloc(1e5, i));
    yield Buffer.alloc(1e5, i);
  }
  yield file(last.path);
}

/** @actor */
export class Model {
  weights = ones(1e5);
  source: File | null = null;
  score = 0;

  train(source?: File) {
    this.weights[0]++;
    this.source = source ?? this.source;
  }

  notes() {
    return readFileSync(this.source!.path, "utf8");
  }

  /** @readonly */
  total() {
    return sum(this.weights);
  }

  /** @durable */
  async evaluate() {
    return (this.score = await call("media.sum", this.weights));
  }
}

/** @durable */
export async function relay(value: any) {
  const echoed = await call("media.echo", value);
  const total = await call("media.sum", echoed);
  return [echoed, total, await event("more")];
}

/** @durable */
export async function misuse(input?: File) {
  return input ? input.text() : Buffer.alloc(1e5);
}

/** @actor */
export class Album {
  cover: Uint8Array = Buffer.alloc(0);
  received = 0;

  swap(cover: Uint8Array) {
    const old = this.cover;
    this.cover = cover;
    return old;
  }

  forward(data: Uint8Array) {
    void call("media.Album.count", "other", data);
    return data;
  }

  count(data?: Uint8Array) {
    return (this.received += data?.length ?? 0);
  }
}
