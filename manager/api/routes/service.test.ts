import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.put("service", sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web")));
});
afterEach(() => endpoint.stop());

/** An invalid spec that an older version may have stored. */
const invalidSpec = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "a", Dir: "relative" } } };

test("rejects an update to a spec that no engine would accept", async () => {
  expect(await endpoint.post("/services/web/update?version=7", invalidSpec)).toMatchObject({
    status: 400,
    value: { message: expect.stringContaining('invalid Dir "relative": must be an absolute path') },
  });
  expect(endpoint.manager.commands).toEqual([]);
});

test("allows a rollback from an invalid stored spec", async () => {
  const reply = await endpoint.post("/services/web/update?version=7&rollback=previous", invalidSpec);
  expect(reply).toMatchObject({ status: 200 });
  expect(endpoint.manager.commands).toMatchObject([{ kind: "updateService", rollback: true }]);
});
