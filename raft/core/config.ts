import type { ConfigChange, ConfigState, MemberChange } from "./types.ts";

/**
 * The cluster's voters and learners. In a joint configuration, `outgoing` is not empty, and each decision needs a
 * majority of `incoming` and a majority of `outgoing`.
 */
export interface Config {
  readonly incoming: ReadonlySet<number>;
  readonly outgoing: ReadonlySet<number>;
  readonly learners: ReadonlySet<number>;
  /** Members of `outgoing` that become learners when the cluster leaves the joint configuration. */
  readonly learnersNext: ReadonlySet<number>;
  readonly autoLeave: boolean;
}

export type ConfigResult =
  | { readonly kind: "config"; readonly config: Config }
  | { readonly kind: "invalid"; readonly detail: string };

/** Returns the configuration after a change, or the reason why the change is invalid. */
export function changeConfig(config: Config, change: ConfigChange): ConfigResult {
  if (change.changes.length === 0) return leaveJoint(config);
  const requiresJointConsensus = change.transition !== "auto";
  if (requiresJointConsensus || change.changes.length > 1) return enterJoint(config, change);
  return applySimpleChange(config, change.changes);
}

export function fromConfigState(state: ConfigState): Config {
  return {
    incoming: new Set(state.voters),
    outgoing: new Set(state.outgoing),
    learners: new Set(state.learners),
    learnersNext: new Set(state.learnersNext),
    autoLeave: state.autoLeave,
  };
}

export function toConfigState(config: Config): ConfigState {
  return {
    voters: sortIds(config.incoming),
    outgoing: sortIds(config.outgoing),
    learners: sortIds(config.learners),
    learnersNext: sortIds(config.learnersNext),
    autoLeave: config.autoLeave,
  };
}

/** Returns all voters and learners sorted by ID, so that iteration order is the same on every member. */
export function listParticipants(config: Config): readonly number[] {
  return sortIds(new Set([...config.incoming, ...config.outgoing, ...config.learners]));
}

/** Returns the incoming and outgoing voters, sorted by ID. */
export function listVoters(config: Config): readonly number[] {
  return sortIds(new Set([...config.incoming, ...config.outgoing]));
}

export function isJoint(config: Config): boolean {
  return config.outgoing.size > 0;
}

export const emptyConfigState: ConfigState = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

interface MutableConfig {
  readonly incoming: Set<number>;
  readonly outgoing: ReadonlySet<number>;
  readonly learners: Set<number>;
  readonly learnersNext: Set<number>;
}

function applySimpleChange(config: Config, changes: readonly MemberChange[]): ConfigResult {
  if (isJoint(config)) return createInvalidResult("must leave the joint configuration first");
  const draft = toMutableConfig(config, config.outgoing);
  for (const change of changes) applyMemberChange(draft, change);
  if (draft.incoming.size === 0) return createInvalidResult("the last voter cannot be removed");
  const changedVoterIds = [...new Set([...config.incoming, ...draft.incoming])].filter(
    (id) => config.incoming.has(id) !== draft.incoming.has(id),
  );
  if (changedVoterIds.length > 1)
    return createInvalidResult("cannot change more than one voter without joint consensus");
  return { kind: "config", config: { ...draft, autoLeave: false } };
}

function enterJoint(config: Config, change: ConfigChange): ConfigResult {
  if (isJoint(config)) return createInvalidResult("the configuration is already joint");
  if (config.incoming.size === 0) return createInvalidResult("a configuration without voters cannot become joint");
  const draft = toMutableConfig(config, new Set(config.incoming));
  for (const memberChange of change.changes) applyMemberChange(draft, memberChange);
  if (draft.incoming.size === 0) return createInvalidResult("the last voter cannot be removed");
  return { kind: "config", config: { ...draft, autoLeave: change.transition !== "explicit" } };
}

function leaveJoint(config: Config): ConfigResult {
  if (!isJoint(config)) return createInvalidResult("the configuration is not joint");
  return {
    kind: "config",
    config: {
      incoming: config.incoming,
      outgoing: new Set(),
      learners: new Set([...config.learners, ...config.learnersNext]),
      learnersNext: new Set(),
      autoLeave: false,
    },
  };
}

function applyMemberChange(draft: MutableConfig, change: MemberChange): void {
  switch (change.kind) {
    case "add-voter":
      removeFromDraft(draft, change.id);
      draft.incoming.add(change.id);
      break;
    case "add-learner":
      if (draft.learners.has(change.id)) break;
      removeFromDraft(draft, change.id);
      // An outgoing voter must keep voting until the cluster leaves the joint configuration.
      (draft.outgoing.has(change.id) ? draft.learnersNext : draft.learners).add(change.id);
      break;
    case "remove":
      removeFromDraft(draft, change.id);
      break;
    case "update":
      break;
  }
}

function removeFromDraft(draft: MutableConfig, id: number): void {
  draft.incoming.delete(id);
  draft.learners.delete(id);
  draft.learnersNext.delete(id);
}

function toMutableConfig(config: Config, outgoing: ReadonlySet<number>): MutableConfig {
  return {
    incoming: new Set(config.incoming),
    outgoing,
    learners: new Set(config.learners),
    learnersNext: new Set(config.learnersNext),
  };
}

function createInvalidResult(detail: string): ConfigResult {
  return { kind: "invalid", detail };
}

function sortIds(ids: ReadonlySet<number>): readonly number[] {
  return [...ids].sort((left, right) => left - right);
}
