import { emptyConfigState } from "../../../core/config.ts";
import type { CoreOptions, SnapshotMark } from "../../../core/types.ts";
import type { Arguments } from "../arguments.ts";
import type { Handler, ScenarioCluster } from "../cluster.ts";
import { scenarioOptions } from "../options.ts";
import { levelNames, parseLevel } from "../output.ts";
import { CommandError, ScenarioError } from "../scenario-error.ts";
import { emptySnapshot, Storage } from "../storage.ts";

/** Commands that add or restart members, or set the log level. */
export const setUpCommands: Readonly<Record<string, Handler>> = {
  "add-nodes": addNodes,
  restart: (cluster, args) => {
    for (const id of args.ids) cluster.member(id).restart();
  },
  "log-level": (cluster, args) => setLevel(cluster, args.positional(0)),
  _breakpoint: () => undefined,
};

/** Sets the output level for subsequent commands. */
export function setLevel(cluster: ScenarioCluster, word: string): void {
  const level = parseLevel(word);
  if (level === undefined) throw new CommandError(`log levels must be either of [${levelNames}]`);
  cluster.output.level = level;
}

/** The options of etcd's scenario language, followed by the options that raft-ts adds. */
const addNodesOptions = [
  ...["voters", "learners", "index", "content", "inflight", "async-storage-writes", "prevote", "checkquorum"],
  ...["max-committed-size-per-ready", "disable-conf-change-validation", "read-only", "step-down-on-removal"],
  ...["lease-ticks", "max-message-bytes", "max-inflight-bytes", "max-uncommitted-bytes"],
];

function addNodes(cluster: ScenarioCluster, args: Arguments): void {
  args.allowOptions(...addNodesOptions);
  const readOnly = args.value("read-only") ?? "safe";
  if (readOnly !== "safe" && readOnly !== "lease-based") {
    throw new CommandError(`invalid read-only option ${JSON.stringify(readOnly)}`);
  }
  const snapshot = parseSnapshot(args);
  const async = args.flag("async-storage-writes");
  const first = cluster.members.length + 1;
  for (let id = first; id < first + args.number(0); id += 1) {
    const core = { ...coreOptions(args), applyUnsaved: !async, id };
    cluster.addMember({ core, async, leaseBased: readOnly === "lease-based" }, new Storage(snapshot));
  }
}

function parseSnapshot(args: Arguments): SnapshotMark {
  const voters = args.numbers("voters");
  const learners = args.numbers("learners");
  const index = args.optionalNumber("index") ?? 0;
  if (index === 0 && voters.length + learners.length === 0 && args.value("content") === undefined) return emptySnapshot;
  if (index <= 1) throw new CommandError("index must be specified as > 1 due to bootstrap");
  return { index, term: 1, config: { ...emptyConfigState, voters, learners } };
}

function coreOptions(args: Arguments): Omit<CoreOptions, "id"> {
  // Zero means no limit, the same as omitting the option.
  const limit = (key: string): number => args.optionalNumber(key) || Number.POSITIVE_INFINITY;
  return {
    ...scenarioOptions,
    preVote: args.flag("prevote"),
    checkQuorum: args.flag("checkquorum"),
    leaseTicks: args.optionalNumber("lease-ticks") ?? 0,
    checkChanges: !args.flag("disable-conf-change-validation"),
    stepDownOnRemoval: parseStepDown(args),
    maxInflight: limit("inflight"),
    maxInflightBytes: limit("max-inflight-bytes"),
    maxMessageBytes: limit("max-message-bytes"),
    maxUncommittedBytes: limit("max-uncommitted-bytes"),
    maxApplyBytes: limit("max-committed-size-per-ready"),
  };
}

function parseStepDown(args: Arguments): CoreOptions["stepDownOnRemoval"] {
  const value = args.value("step-down-on-removal") ?? "false";
  switch (value) {
    case "after-handover":
      return value;
    case "true":
      return "at-once";
    case "false":
      return "never";
    default:
      throw new ScenarioError(`step-down-on-removal= must be true, false or after-handover, got "${value}"`);
  }
}
