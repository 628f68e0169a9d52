import { expect, test } from "vitest";
import type { NodeApi } from "./node-api.ts";
import { finishRebuild } from "./rebuild.ts";
import { rebuildPath } from "./rebuild-data.ts";

/** Finishes a rebuild that has no data to restore. */
async function finish(resumes: boolean, MissingImages: readonly string[]) {
  const posts: string[] = [];
  const responses: Record<string, unknown> = {
    [rebuildPath]: { PreviousNodes: [], LostReplicas: [], PendingDumps: [], MissingImages },
    "/skein/v1/managers": { Originals: [] },
  };
  const cluster = {
    get: async (path: string) => responses[path] ?? [],
    post: async (path: string) => void posts.push(path),
  } as NodeApi;
  const session = { now: () => 0, signal: new AbortController().signal, log: () => undefined, sleep: async () => {} };
  const request = { target: { URL: "/backups", Key: "", Credentials: {} }, backupId: undefined, resumes };
  return { withoutImage: await finishRebuild(session, cluster, request), posts };
}

test("starts the other services, and returns the services that have lost their image", async () => {
  expect(await finish(true, ["shop_web", "shop_worker"])).toMatchObject({
    posts: ["/skein/v1/resume"],
    withoutImage: ["shop_web", "shop_worker"],
  });
});

test.each([
  ["in a drill that lacks an image", false, ["shop_web"]],
  ["when no image is missing", true, []],
])("returns no service %s", async (_, resumes, missing) => {
  expect((await finish(resumes, missing)).withoutImage).toEqual([]);
});
