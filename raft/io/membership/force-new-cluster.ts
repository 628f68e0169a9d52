import { changeConfig, fromConfigState, isJoint, listParticipants } from "../../core/config.ts";
import type { ConfigChange, Entry, HardState, SavedState } from "../../core/types.ts";
import { DamagedError } from "../errors.ts";

export interface SurvivingMember {
  readonly id: number;
  readonly address: string;
  /** The IDs of all members of the cluster that lost quorum, including the survivor's previous ID. */
  readonly formerIds: readonly number[];
}

/**
 * Returns the log records that turn the surviving member into a single-member cluster. A hard state commits the
 * survivor's whole log, and additional entries remove all other members. Returns undefined if the survivor's new ID is
 * already in the configuration, or if none of the `formerIds` is.
 */
export function planForceNewCluster(
  saved: SavedState,
  { id, address, formerIds }: SurvivingMember,
): { readonly hard: HardState; readonly entries: readonly Entry[] } | undefined {
  let config = fromConfigState(saved.config);
  const applyChange = (change: ConfigChange): void => {
    const result = changeConfig(config, change);
    if (result.kind === "invalid") throw new DamagedError({ file: "the log", offset: 0, why: result.detail });
    config = result.config;
  };
  for (const entry of saved.entries)
    if (entry.kind === "change" && entry.index > saved.applied) applyChange(entry.change);
  const members = listParticipants(config);
  if (members.includes(id) || !members.some((member) => formerIds.includes(member))) return undefined;
  const changes = [
    { kind: "add-voter", id, address } as const,
    ...members.map((member) => ({ kind: "remove", id: member, address: "" }) as const),
  ];
  const steps: readonly ConfigChange[] = [
    ...(isJoint(config) ? [leaveJoint] : []),
    { transition: "explicit", changes },
    leaveJoint,
  ];
  const term = saved.hard.term + 1;
  const lastIndex = saved.base.index + saved.entries.length;
  const entries = steps.map((change, at): Entry => ({ kind: "change", index: lastIndex + 1 + at, term, change }));
  return { hard: { term, vote: 0, commit: lastIndex + entries.length }, entries };
}

const leaveJoint: ConfigChange = { transition: "auto", changes: [] };
