import { expect, test } from "vitest";
import { createDraft } from "../../manager/store/draft.ts";
import { migrateState } from "../../manager/store/migration/state.ts";
import { isRunning } from "../../model/task/task.ts";
import { loadFixture } from "./fixture.ts";

test("gives the replicas of 0.4.0 the nodes on which they run, and leaves no trace of the old fields", async () => {
  const { state, manifest } = await loadFixture("72a693a");
  const draft = createDraft(state);
  migrateState(draft, manifest.writtenAt);
  for (const [name, kind] of Object.entries({ database: "volume", moved: "volume", "host-path": "host-path" })) {
    const { id } = draft.serviceByName(name);
    const { nodeId, slot } = draft.tasksOfService(id).find(isRunning);
    const replica = draft.replica(id, slot);
    expect(replica).toMatchObject({ nodeId, mounts: [{ kind }] });
    expect(draft.volume(`${nodeId}/${replica.mounts[0].name}`)).toBeDefined();
  }
  expect([...draft.replicasOf(draft.serviceByName("web").id)]).toEqual([]);
  expect(JSON.stringify([...draft.services(), ...draft.tasks()])).not.toMatch(/"(homes|movedTo)"/);
});
