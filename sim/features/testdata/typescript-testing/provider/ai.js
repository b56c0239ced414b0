import { Limit, call, durable, step, task, thisCall, withRunTags } from "elasticcode";

const llm = new Limit({ name: "llm", concurrency: 5 });
const search = new Limit({ name: "search", rateLimit: "1/h" });

/** @task retries=0 afterRetries=stall deadline=3d sharedLimit=llm */
export function ask() {}

export const tags = task({ name: "ai.tags", run: () => thisCall().tags });

export const nested = task({
  name: "ai.nested",
  sharedLimit: llm,
  run: () => Promise.all([call("ai.ask"), call("ai.ask"), tags.run()].map((sent) => sent.catch((error) => error.type))),
});

export const research = durable({
  name: "ai.research",
  async run() {
    const own = thisCall();
    own.setTags({ stage: "searching" });
    const look = async () => (own.setTags({ found: 1 }), [own.tags, await tags.run()]);
    const seen = await withRunTags({ topic: "tea" }, () => step("look", look, { sharedLimit: search }));
    await step("again", () => {}, { sharedLimit: search });
    return [...seen, own.tags];
  },
});
