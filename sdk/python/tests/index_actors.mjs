// The actors of test_indexes.py, as in index_actors.py.
import { findActors, step } from "elasticcode";

const ids = async (email) => (await findActors("index_actors.Account", "email", email)).map(([id]) => id);

/** @actor index=status,due unique=email runAhead */
export class Account {
  status = "open";

  put(attributes) {
    Object.assign(this, attributes);
  }

  /** @durable */
  async put_later(attributes) {
    Object.assign(this, attributes);
  }

  peers() {
    return ids(this.email);
  }
}

export async function search(attribute, options) {
  const found = [];
  for await (const entry of findActors("index_actors.Account", attribute, options)) found.push(entry);
  return found;
}

/** @durable */
export async function search_durably(email, inStep) {
  return inStep ? step("find", () => ids(email)) : ids(email);
}
