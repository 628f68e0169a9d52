import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { busyboxDigest } from "../test/fake-engine.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

const previousDigest = `sha256:${"a".repeat(64)}`;
const platform = { Architecture: "arm64", OS: "linux" };
const work = (Image: string) => ({
  TaskTemplate: {
    ...({ ForceUpdate: 0, Runtime: "container" } as const),
    ContainerSpec: { Image },
    Placement: { Constraints: ["node.role==worker"], Platforms: [platform] },
  },
});

/** Updates a service to another image and returns the task template that the leader receives. */
async function updateImage(stored: string, requested: string, query = ""): Promise<unknown> {
  endpoint.manager.put("service", sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web", work(stored))));
  const body = { ...sample.spec("web"), ...work(requested) };
  const reply = await endpoint.post(`/v1.41/services/web/update?version=7${query}`, body, { "X-Registry-Auth": "abc" });
  expect(reply.status).toBe(200);
  const command = endpoint.manager.commands.at(-1);
  return command?.kind === "updateService" && command.spec.TaskTemplate;
}

test.each([
  ["its tag has moved", `busybox:latest@${previousDigest}`, "busybox"],
  ["the client sends a different tag", `busybox:1@${previousDigest}`, "busybox:latest"],
  ["the new tag points to the same digest", `busybox:1@${busyboxDigest}`, "busybox:latest"],
])("keeps a service pinned to a digest when the client sends only a tag: %s", async (_, stored, requested) => {
  expect(await updateImage(stored, requested)).toMatchObject({
    ContainerSpec: { Image: `busybox:latest@${busyboxDigest}` },
    Placement: { Constraints: ["node.role==worker"], Platforms: [{ Architecture: "amd64", OS: "linux" }] },
  });
});

test.each([
  ["the registry does not have the tag", `absent:1@${previousDigest}`, "absent:1", ""],
  ["the service was never pinned", "busybox:1", "busybox:latest", ""],
  ["the client has pinned it", `busybox:latest@${busyboxDigest}`, `busybox:latest@${previousDigest}`, ""],
  ["it is a rollback", `busybox:latest@${previousDigest}`, "busybox:latest", "&rollback=previous"],
])("forwards an update unchanged when %s", async (_, stored, requested, query) => {
  expect(await updateImage(stored, requested, query)).toMatchObject(work(requested).TaskTemplate);
});

test("keeps the pinned digest when the tag still points to that digest", async () => {
  const stored = `busybox:latest@${busyboxDigest}`;
  expect(await updateImage(stored, "busybox")).toMatchObject(work(stored).TaskTemplate);
});

test.each([
  ["shop", 2],
  ["blog", 1],
])("uses only credentials from the stack of the caller for a registry lookup (%s)", async (stack, requests) => {
  const spec = {
    ...sample.spec("web", work("registry.example/app:1")),
    Labels: { "com.docker.stack.namespace": "shop" },
  };
  const registryAuth = btoa('{"username":"joe"}');
  endpoint.manager.put("service", { ...sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", spec), registryAuth });
  endpoint.node.rows = endpoint.manager.view();
  endpoint.caller = { name: "ci", role: "deploy", stacks: [stack] };
  endpoint.engine.replyTo = () => ({ status: 401, value: { message: "unauthorized" } });
  expect((await endpoint.get("/distribution/registry.example/app:2/json")).status).toBe(401);
  expect(endpoint.engine.requests.filter((line) => line.includes("/distribution/"))).toHaveLength(requests);
});
