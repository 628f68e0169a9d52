import type { Arguments } from "../arguments.ts";
import type { Handler, ScenarioCluster } from "../cluster.ts";
import { describeEnvelope } from "../describe.ts";
import type { Envelope } from "../envelope.ts";
import { CommandError, ScenarioError } from "../scenario-error.ts";
import { showLog } from "./show.ts";

/**
 * Commands that change leadership, report transport events to the leader, or simulate application actions that bypass
 * the core.
 */
export const leadCommands: Readonly<Record<string, Handler>> = {
  campaign: (cluster, args) => cluster.member(args.number(0)).act((core) => core.campaign()),
  "transfer-leadership": (cluster, args) => {
    const to = cluster.member(args.requiredNumber("to"));
    cluster.member(args.requiredNumber("from")).transferLeadership(to.id);
  },
  "forget-leader": (cluster, args) => {
    const member = cluster.member(args.number(0));
    // Members with lease-based reads ignore this command. Lease reads are only safe if members do not switch to another
    // leader before the lease expires.
    if (!member.options.leaseBased) member.act((core) => core.forgetLeader());
  },
  "suspect-leader": (cluster, args) => {
    cluster.member(args.number(0)).act((core) => core.suspectLeader(args.optionalNumber("within") ?? 0));
  },
  "step-down": (cluster, args) => cluster.member(args.number(0)).act((core) => core.stepDown()),
  "report-unreachable": (cluster, args) => {
    if (args.ids.length !== 2) {
      throw new CommandError("must specify exactly two node indexes: node on which to report, and reported node");
    }
    cluster.member(args.number(0)).act((core) => core.reportUnreachable(cluster.member(args.number(1)).id));
  },
  "report-snapshot": reportSnapshot,
  "send-snapshot": sendSnapshot,
  compact: (cluster, args) => {
    const member = cluster.member(args.number(0));
    const index = args.number(1);
    member.storage.compact(index);
    member.act((core) => core.compact(index));
    showLog(cluster, member);
  },
  read,
};

function reportSnapshot(cluster: ScenarioCluster, args: Arguments): void {
  const status = args.value("status");
  if (status !== "delivered" && status !== "failed") throw new ScenarioError("status= must be delivered or failed");
  cluster.member(args.number(0)).act((core) => core.reportSnapshot(args.number(1), status === "delivered"));
}

/** Sends the newest snapshot although the core has not requested it. An application is allowed to do this. */
function sendSnapshot(cluster: ScenarioCluster, args: Arguments): void {
  const member = cluster.member(args.number(0));
  const to = cluster.member(args.number(1)).id;
  const { term } = member.core.hard;
  const { snapshot } = member.storage;
  const envelope: Envelope = { kind: "message", message: { kind: "snapshot", from: member.id, to, term, snapshot } };
  cluster.network.send([envelope]);
  cluster.output.print(...describeEnvelope(envelope));
}

function read(cluster: ScenarioCluster, args: Arguments): void {
  const member = cluster.member(args.number(0));
  const late = args.optionalNumber("late") ?? 0;
  const lease = args.flag("lease") ? ({ lease: true, now: member.now(late) } as const) : undefined;
  const leads = member.act((core) => core.read(args.number(1), lease));
  if (!leads) throw new CommandError("not the leader");
}
