// Snoozes, stalls, deadlines, shared limits and tags.
import { Limit, Snooze, aroundCall, connect, durable, step, task, thisCall, withRunTags } from "elasticcode";

export const llm = new Limit({ name: "llm", concurrency: 20, rateLimit: "500/m", perTag: "tenant", keyConcurrency: 4 });
export const summarize = task({
  name: "shop.summarize", sharedLimit: llm, afterRetries: "stall", deadline: "3d",
  run(text: string) {
    thisCall().setTags({ stage: "asking" });
    if (thisCall().snoozes < 3) throw new Snooze({ after: "10m", pause: "limit" });
    return text;
  },
});
durable({ name: "shop.draft", sharedLimit: llm, afterRetries: "stall", run: () => step("draft", () => 1, { sharedLimit: llm, deadline: 60 }) });
aroundCall((call, next) => withRunTags({ payer: call.tags.tenant, request: null }, next));
(await withRunTags({ tenant: "acme" }, () => summarize.options({ deadline: "2m" }).run("a"))) satisfies string;
connect(undefined, { trace: () => undefined });

// @ts-expect-error a sender cannot choose the limit
summarize.options({ sharedLimit: llm });
// @ts-expect-error a task is no limit
task({ name: "a.b", sharedLimit: summarize, run: () => 1 });
// @ts-expect-error a tag without a value
withRunTags({ tenant: undefined }, () => 1);
