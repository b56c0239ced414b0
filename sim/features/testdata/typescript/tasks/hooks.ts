import { aroundCall, onStart } from "elasticcode";

export const trail: string[] = [];

onStart(async () => {
  await new Promise(setImmediate);
  if (process.env.BROKEN) throw new Error("cannot open the database");
  trail.push("started");
});

for (const name of ["outer", "inner"]) {
  aroundCall(async (call, next) => {
    trail.push(`${name} ${call.socket}`);
    await next().catch(() => trail.push(`${name} failed`));
  });
}
