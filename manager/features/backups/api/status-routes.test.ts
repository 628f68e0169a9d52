import { expect, onTestFinished, test } from "vitest";
import { newMeta } from "../../../../model/cluster/meta.ts";
import { asId } from "../../../../model/shared/id.ts";
import { FakeEndpoint } from "../../../api/test/fake-endpoint.ts";

test("names the primary's node, and no slot, while a dump is loaded into the primary", async () => {
  const endpoint = await FakeEndpoint.start();
  onTestFinished(() => endpoint.stop());
  endpoint.manager.put("backupRun", {
    id: "run",
    meta: newMeta(0),
    number: 1,
    kind: "restore",
    state: "running",
    step: "restore",
    target: "nas",
    repository: "stacks/shop",
    service: { id: asId<"service">("db"), name: "shop_db" },
    slot: 1,
    hostname: "m2",
    loadsIntoPrimary: true,
  });
  expect((await endpoint.get("/skein/v1/backups/runs/run")).value).toMatchObject({
    Slot: 0,
    Message: "loading the dump into the primary on m2",
  });
});
