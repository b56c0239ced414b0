// Inspects the actors of examples/chat in the console. live.test.ts runs the example's own page.

import { cpSync } from "node:fs";
import { test } from "node:test";
import { assertAccessible } from "./axe.js";
import { setUp } from "./setup.js";

const example = "../examples/chat";

const { network, visitor } = setUp(async (network) => {
  await network.start();
  network.commit();
  for (const file of ["chat.py", "pyproject.toml"]) cpSync(`${example}/${file}`, `${network.folder}/repo/${file}`);
  network.commit();
  network.cli("spawn", "-g", network.repo, "-m", "chat");
});

test("an actor's page shows its maps and live notifications", async () => {
  const add = (author: string) => network.run("chat.Board.add", JSON.stringify(["weekly", author]));
  for (const author of "abcdefghijkl") await add(author);
  const page = await visitor.visit(`${network.url}/ui/actors?class=chat.Board&id=weekly`);
  const panel = (name: string) => page.locator(".panel", { has: page.getByRole("heading", { name }) });
  const maps = panel("Stored maps");
  await maps.getByText("12 entries").waitFor();
  await maps.getByLabel("Map").selectOption("scores");
  await maps.getByRole("button", { name: "Next" }).click();
  await maps.getByRole("row", { name: '"l" 1' }).waitFor();
  await maps.getByLabel("Map").selectOption("ranking");
  await maps.getByLabel("Order").selectOption("Descending");
  await panel("Notifications").waitFor();

  await add("c");
  for (const each of [maps, panel("Notifications")]) await each.locator("tbody tr").first().getByText('[2,"c"]').waitFor();
  await assertAccessible(page);
  network.cli("actor", "delete", "chat.Board", "weekly");
  for (const each of [maps, panel("Notifications")]) await each.waitFor({ state: "detached" });
  await visitor.done(page, /404/);
});
