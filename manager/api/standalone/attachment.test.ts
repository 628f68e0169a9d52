import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { FakeManager, sample } from "../test/fake-manager.ts";
import { attach, detach } from "./attachment.ts";

const node = asId<"node">("nodeonenodeonenodeonenode");
const signal = new AbortController().signal;
const shopId = "netonenetonenetonenetonen";
const createdId = sample.service("idofwhatwasmade0000000000", sample.spec("attachment-1"));

function manager(gateway: { readonly gatewayAddress?: string } = { gatewayAddress: "10.200.1.9" }): FakeManager {
  const fake = new FakeManager();
  fake.put("network", sample.network(shopId, "shop"));
  fake.put("service", { ...createdId, attachedTo: node });
  fake.put("task", sample.task("taskonetaskonetaskonetask", createdId, gateway));
  return fake;
}

const document = {
  Networks: [{ Target: "shop", Aliases: ["db"] }],
  Bindings: [{ TargetPort: 80, PublishedPort: 8080 }],
};

test("requests an attachment for the calling node, with its port bindings", async () => {
  const fake = manager();
  expect(await attach(fake, node, { document, signal })).toEqual({
    id: createdId.id,
    taskId: "taskonetaskonetaskonetask",
  });
  expect(fake.commands).toEqual([
    {
      kind: "attach",
      nodeId: node,
      networks: [{ Target: shopId, Aliases: ["db"] }],
      bindings: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080 }],
    },
  ]);
});

test("resolves a network by ID prefix and reports an unknown network as not found", async () => {
  const fake = manager();
  await attach(fake, node, { document: { Networks: [{ Target: shopId.slice(0, 12) }] }, signal });
  expect(fake.commands).toMatchObject([{ networks: [{ Target: shopId }] }]);
  const requested = attach(fake, node, { document: { Networks: [{ Target: "nowhere" }] }, signal });
  await expect(requested).rejects.toMatchObject({ code: "NOT_FOUND", message: "network nowhere not found" });
});

test("leaves no attachment behind when the network has no free address", async () => {
  const fake = manager({});
  await expect(attach(fake, node, { document, signal })).rejects.toThrow("failed to attach to the network");
  expect(fake.commands.map(({ kind }) => kind)).toEqual(["attach", "removeService"]);
});

test("lets a node release only its own attachments", async () => {
  const fake = manager();
  await detach(fake, asId("nodetwonodetwonodetwonode"), createdId.id, signal);
  expect(fake.commands).toEqual([]);
  await detach(fake, node, createdId.id, signal);
  expect(fake.commands).toEqual([{ kind: "removeService", id: createdId.id }]);
});
