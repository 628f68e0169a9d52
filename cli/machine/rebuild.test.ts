import { expect, test } from "vitest";
import type { NodeApi } from "./node-api.ts";
import { finishRebuild } from "./rebuild.ts";
import { rebuildPath } from "./rebuild-data.ts";

/** Finishes a rebuild that has no data to restore. */
async function finish(resumes: boolean, MissingImages: readonly string[], states: readonly string[] = []) {
  const posts: string[] = [];
  const remainingStates = [...states];
  let now = 0;
  const responses: Record<string, unknown> = {
    [rebuildPath]: { PreviousNodes: [], LostReplicas: [], PendingDumps: [], MissingImages },
    "/skein/v1/managers": { Originals: [] },
  };
  const listServices = () => {
    const State = remainingStates.length > 1 ? remainingStates.shift() : remainingStates[0];
    const Replicas = [{ Name: "web.1", State: "rejected", IsDone: false, Error: "no such path" }];
    const RolloutStatus = { State, Goal: "running", Done: 0, Desired: 1, Replicas };
    return State === undefined ? [] : [{ Spec: { Name: "web" }, RolloutStatus }];
  };
  const cluster = {
    get: async (path: string) => (path.startsWith("/services") ? listServices() : (responses[path] ?? [])),
    post: async (path: string) => void posts.push(path),
  } as NodeApi;
  const sleep = async (ms: number) => {
    now += ms;
  };
  const session = { now: () => now, signal: new AbortController().signal, log: () => undefined, sleep };
  const request = { target: { URL: "/backups", Key: "", Credentials: {} }, backupId: undefined, resumes };
  return { error: await finishRebuild(session, cluster, request), posts };
}

test("starts the other services, and names the services that have lost their image", async () => {
  expect(await finish(true, ["shop_web", "shop_worker"])).toMatchObject({
    posts: ["/skein/v1/resume"],
    error: expect.stringContaining("their images: shop_web, shop_worker"),
  });
});

test.each([
  ["in a drill that lacks an image", false, ["shop_web"]],
  ["when no image is missing", true, []],
])("returns no error %s", async (_, resumes, missing) => {
  expect((await finish(resumes, missing)).error).toBeUndefined();
});

test.each(["crash-loop", "failed", "starting"])("names a resumed service that ends in the state %s", async (state) => {
  const { error } = await finish(true, [], ["starting", "monitoring", state]);
  expect(error).toContain("not all services run:\nweb: 0 of 1 running\n  web.1 rejected: no such path");
});

test("waits for a resumed service that starts slowly", async () => {
  expect((await finish(true, [], ["starting", "monitoring", "converged"])).error).toBeUndefined();
});
