import { after, before } from "node:test";
import { Network } from "./network.js";
import { Visitor } from "./visitor.js";

/** All test files in a process share this visitor and its browser. */
export const visitor = new Visitor();

/** setUp starts a network for the tests of one file. */
export function setUp(prepare: (network: Network) => Promise<unknown> = (network) => network.start().then(() => network.fill()), cpus?: string) {
  const network = new Network(cpus);
  before(() => prepare(network));
  after(() => visitor.closePages().finally(() => network.remove()));
  return { network, visitor };
}

after(() => visitor.close());
