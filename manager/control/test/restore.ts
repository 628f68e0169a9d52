import { joinCommand, type TestLeader } from "../../plan/scenario/leader.ts";
import { createDraft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";
import { adoptBackup } from "../cluster/restore.ts";
import { managerFeatures } from "./features.ts";

/** Continues with the leader's state as if `swarm restore` had loaded it on the new manager m9. */
export function restoreOnNewManager(world: TestLeader): void {
  const { state, now, mint } = world;
  const draft = createDraft(state);
  const newManager = { node: joinCommand("m9", "manager"), manager: { raftId: 9, address: "m9" } };
  adoptBackup(draft, newManager, { now, mint, voters: [], features: managerFeatures });
  apply(state, { index: state.index + 1, nowMs: now, changes: draft.changes() });
  world.changeLeader();
}
