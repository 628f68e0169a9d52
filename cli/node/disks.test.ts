import { expect, onTestFinished, test } from "vitest";
import { FakeEndpoint } from "../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import { skein } from "../test/session.ts";

test("`top` lists the fullest disk first, and names no item to a user who is limited to a stack", async () => {
  const endpoint = await FakeEndpoint.start();
  onTestFinished(() => endpoint.stop());
  const { manager } = endpoint;
  manager.tables.node.clear();
  const largest = { kind: "log", name: `bank_web.1.${"a".repeat(25)}`, bytes: 3 };
  const replies = {
    down: undefined,
    measuring: { used: 1_024, size: 4_096 },
    full: { used: 2 ** 40 - 2 ** 30, size: 2 ** 40, contents: { volumes: 1, images: 2, logs: 3, layers: 0, largest } },
  };
  for (const [name, reply] of Object.entries(replies)) {
    manager.put("node", sample.node(name, name));
    if (reply) manager.queryClients.set(name, { supports: () => true, sendQuery: async () => reply });
  }
  const top = async (...args: string[]) =>
    (await skein(["top", ...args], { host: `unix://${endpoint.socketPath}` })).stdout.replaceAll(/ {2,}/g, "|");
  expect((await top()).split("\n").slice(1)).toEqual([
    "",
    "NODE|DISK %|FREE|VOLUMES|IMAGES|LOGS|WRITABLE LAYERS|LARGEST",
    "full|100%|1GiB|1B|2B|3B|0B|log of bank_web.1.aaaaaaaaaaaa (3B)",
    "measuring|25%|3KiB|--|--|--|--|--",
    "down|--|--|--|--|--|--|--",
    "",
  ]);
  expect(await top("--format", "json")).not.toContain("full");
  endpoint.caller = { name: "ann", role: "view", stacks: ["shop"] };
  expect(await top()).toContain("full|100%|1GiB|1B|2B|3B|0B|--");
});
