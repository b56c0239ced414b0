import { randomUUID } from "node:crypto";
import { actor, bindCall, connect, scopedToken, thisCall } from "elasticcode";

/** @actor */
export class Room {
  events = [];

  /** @task on=connect */
  joined(subject) {
    this.events.push(`+${subject}${thisCall().subject}`);
  }

  /** @task on=disconnect */
  left(subject) {
    this.events.push(`-${subject}`);
  }

  touch() {
    this.events.push(".");
  }

  /** @readonly */
  view() {
    return `${this.events.join(" ")}/${thisCall().visits().map(({ subject }) => subject).join(" ")}`;
  }

  /** @readonly */
  async who(way) {
    return {
      nothing: () => thisCall().actorId + randomUUID(),
      "other actor": () => actor("halls.Room", "other").view.read(),
      subject: () => thisCall().subject,
      tags: () => thisCall().tags.subject,
      "set tag": () => {
        try {
          thisCall().setTags({ subject: "ada" });
          return "ada";
        } catch {
          return "bob";
        }
      },
      failure: () => {
        if (thisCall().subject !== "ada") throw new RangeError("bob");
        return "ada";
      },
      spread: () => ({ ...thisCall() }).subject,
      json: () => JSON.parse(JSON.stringify(thisCall())).subject,
      timer: () => new Promise((resolve) => setTimeout(() => resolve(thisCall().subject))),
      bound: () => bindCall(() => thisCall().subject)(),
    }[way]();
  }
}

export function token(subject) {
  return scopedToken(actor("halls.Room", "lobby"), { methods: ["view", "who"], visit: true, presence: true, subject });
}

export function metrics() {
  return scopedToken({ metrics: { sockets: ["halls.token"] } });
}

export async function follow() {
  const [room, views] = [connect().socket("halls.Room").get("backend"), []];
  for await (const view of room.view.live()) {
    if (views.push(view) === 2) return views;
    await room.touch.run();
  }
}
