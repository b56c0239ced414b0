import { actor, scopedToken, thisCall, type ThisCall } from "elasticcode";
import { open } from "../../elasticcode/browser.mjs";

class Room {
  count = 0;
  say(text: string): number {
    return (thisCall().subject + text).length;
  }
}

thisCall().subject satisfies string | undefined;
declare const double: Omit<ThisCall, "subject" | "snoozes" | "tags" | "setTags">;
double satisfies ThisCall;
double satisfies ReturnType<typeof thisCall>;
const seen = [thisCall()];
seen.push(double);

const room = open<Room>("", () => scopedToken(actor<Room>("chat.Room", "lobby"), { methods: ["say"], subject: "ada" }));
(await room.methods.say("hello")) satisfies number;
// @ts-expect-error: the text must be a string
await room.methods.say(1);
// @ts-expect-error: state is not a method
room.methods.count;
for await (const event of room.events<string>()) if (event.type === "progress") event.value.done satisfies number;
