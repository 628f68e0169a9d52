import { expect, test } from "vitest";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { SnapshotLister } from "./repository.ts";

test("lists the backups of other stacks while one stack's listings hang, up to a limit", async () => {
  const reply = Promise.withResolvers<never>();
  let started = 0;
  const sendQuery = (): Promise<never> => {
    started += 1;
    return reply.promise;
  };
  // The lister uses only these members of the manager.
  const manager = { view: () => undefined, queryClientOf: () => ({ sendQuery }) } as unknown as ManagerBackend;
  const { signal } = new AbortController();
  const lister = new SnapshotLister(manager, signal);
  const target = { url: "/backups", key: "key", credentials: {} };
  const list = (path: string): Promise<string> =>
    lister.list({ target, path, tags: [], nodeId: "m1" as NodeId }, signal).then(String, String);

  const listings = Array.from({ length: 30 }, () => list("stacks/shop"));
  expect(started).toBe(16);
  listings.push(list("stacks/blog"), list("cluster"));
  expect(started).toBe(18);
  listings.push(...Array.from({ length: 30 }, (_, index) => list(`stacks/other${index}`)));
  expect(started).toBe(24);

  reply.reject(new Error("the target is unreachable"));
  await Promise.all(listings);
  expect(await list("stacks/shop")).toContain("the target is unreachable");
});
