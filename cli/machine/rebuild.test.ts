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
  const error = await finishRebuild(session, cluster, request).catch((thrown: unknown) => thrown);
  return { error, posts };
}

test("starts the other services, and then fails, when a service has lost its image", async () => {
  expect(await finish(true, ["shop_web", "shop_worker"])).toMatchObject({
    posts: ["/skein/v1/resume"],
    error: { exitCode: 2, message: expect.stringMatching(/shop_web, shop_worker.*skein stack deploy/s) },
  });
});

test.each([
  ["in a drill that lacks an image", false, ["shop_web"]],
  ["when no image is missing", true, []],
])("succeeds %s", async (_, resumes, missing) => {
  expect((await finish(resumes, missing)).error).toBeUndefined();
});
