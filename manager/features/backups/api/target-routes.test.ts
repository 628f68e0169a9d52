import { afterEach, beforeEach, expect, test } from "vitest";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { asId } from "../../../../model/shared/id.ts";
import { FakeEndpoint } from "../../../api/test/fake-endpoint.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  const { manager } = endpoint;
  const settings = { url: "/nas", key: `AGE-SECRET-KEY-1${"Q".repeat(58)}`, credentials: {} };
  manager.put("backupTarget", {
    ...settings,
    id: "nas",
    meta: newMeta(0),
    repositories: ["stacks/lost", "stacks/shop"],
  });
  manager.managerStates = () => new Map([[asId<"node">("m1"), { leader: true, reachable: true }]]);
  manager.queryClients.set("m1", { supports: () => true, sendQuery: async () => null });
  manager.listSnapshots = async ({ path }) => (path === "stacks/shop" ? [{ id: "0123abcd", tags: [] }] : []);
});
afterEach(() => endpoint.stop());

const update = (body: object) => endpoint.post("/skein/v1/backups/targets/nas/update", body);

test.each(["stacks/shop", "all"])("rejects creating %s again while a manager can read a repository", async (path) => {
  expect((await update({ CreateRepository: path })).status).toBe(409);
  expect(endpoint.manager.commands).toEqual([]);
});

test.each([{ CreateRepository: "stacks/lost" }, { CreateRepository: "stacks/shop", SkipCheck: true }])(
  "allows creating a repository again for the request %j",
  async (body) => {
    expect((await update(body)).status).toBe(200);
    expect(endpoint.manager.commands).toMatchObject([{ createRepository: body.CreateRepository }]);
  },
);

test("passes IncludeRecent to the prune of the cluster state only if the request sets it", async () => {
  for (const body of [{}, { IncludeRecent: true }]) await endpoint.post("/skein/v1/backups/targets/nas/prune", body);
  expect(endpoint.manager.commands).toEqual(
    [false, true].map((includesRecent) => ({ kind: "pruneClusterBackups", id: "nas", includesRecent })),
  );
});

test("suggests the original key when the URL has backups with another key", async () => {
  endpoint.manager.listSnapshots = () => Promise.reject(new Error("wrong password or no key found"));
  const response = await update({ URL: "/other" });
  expect(response.status).toBe(400);
  expect(JSON.stringify(response)).toContain("--key-file");
  expect(JSON.stringify(response)).not.toContain("--skip-check");
});
