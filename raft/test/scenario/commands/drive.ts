import type { Arguments } from "../arguments.ts";
import type { Handler, ScenarioCluster } from "../cluster.ts";
import { describeEnvelope } from "../describe.ts";
import { isTypeName } from "../envelope.ts";
import type { Member } from "../member.ts";
import type { Selection } from "../network.ts";
import { ScenarioError } from "../scenario-error.ts";
import { setLevel } from "./set-up.ts";

/** Commands that process pending work and deliver messages. */
export const driveCommands: Readonly<Record<string, Handler>> = {
  "process-ready": eachMember("handling Ready", (member) => member.processReady()),
  "process-append-thread": eachMember("processing append thread", (member) => member.processAppendThread()),
  "process-apply-thread": eachMember("processing apply thread", (member) => member.processApplyThread()),
  "deliver-msgs": deliverMessages,
  stabilize,
};

/** More rounds than any scenario needs. A cluster that reaches this limit will never stabilize. */
const roundsMax = 10_000;

function eachMember(label: string, work: (member: Member) => readonly string[]): Handler {
  return (cluster, args) => {
    for (const id of args.ids) {
      const member = cluster.member(id);
      if (args.ids.length === 1) cluster.output.print(...work(member));
      else printSection(cluster, `> ${id} ${label}`, () => cluster.output.print(...work(member)));
    }
  };
}

function printSection(cluster: ScenarioCluster, head: string, print: () => void): void {
  cluster.output.print(head);
  cluster.output.indented(print);
}

function deliverMessages(cluster: ScenarioCluster, args: Arguments): void {
  args.allowOptions("drop", "type", "reverse", "keep");
  const type = args.value("type");
  if (type !== undefined && !isTypeName(type)) throw new ScenarioError(`unknown message type ${type}`);
  const both = args.ids.find((id) => args.numbers("drop").includes(id));
  if (both !== undefined) throw new ScenarioError(`messages to ${both} cannot be both delivered and dropped`);
  const mode = { reverse: args.flag("reverse"), keep: args.flag("keep") };
  let handled = 0;
  for (const { key, values } of args.all) {
    if (values === undefined) handled += deliver(cluster, { to: Number(key), type }, mode);
    if (key === "drop")
      for (const to of values ?? []) handled += deliver(cluster, { to: Number(to), type, drop: true });
  }
  if (handled === 0) cluster.output.print("no messages");
}

/**
 * Delivers or drops the selected messages, and returns how many there were. If `keep` is set, a copy of each message
 * stays in flight.
 */
function deliver(cluster: ScenarioCluster, selection: Selection, mode = { reverse: false, keep: false }): number {
  const taken = cluster.network.take(selection);
  if (mode.keep) cluster.network.send(taken);
  for (const envelope of mode.reverse ? taken.toReversed() : taken) {
    const [head = "", ...rest] = describeEnvelope(envelope);
    cluster.output.print(`${selection.drop === true ? "dropped: " : ""}${head}`, ...rest);
    // When dropping a message, do not look up the receiver. Scenarios may drop messages to a member that does not exist
    // yet, and the lookup would throw.
    const response = selection.drop === true ? undefined : cluster.member(selection.to).receive(envelope);
    if (response !== undefined) cluster.output.print(response);
  }
  return taken.length;
}

function stabilize(cluster: ScenarioCluster, args: Arguments): void {
  args.allowOptions("log-level");
  const before = cluster.output.level;
  const level = args.value("log-level");
  const members = args.ids.length === 0 ? cluster.members : args.ids.map((id) => cluster.member(id));
  try {
    if (level !== undefined) setLevel(cluster, level);
    for (let round = 0; stabilizeOnce(cluster, members); round += 1) {
      if (round === roundsMax) throw new ScenarioError(`the cluster did not stabilize within ${roundsMax} rounds`);
    }
  } finally {
    cluster.output.level = before;
  }
}

/**
 * Performs one round of all pending work, in the order that the scenario language defines. Returns false if no work was
 * pending.
 */
function stabilizeOnce(cluster: ScenarioCluster, members: readonly Member[]): boolean {
  let busy = false;
  const round = (due: (member: Member) => boolean, label: string, work: (member: Member) => void): void => {
    for (const member of members) {
      if (!due(member)) continue;
      busy = true;
      printSection(cluster, `> ${member.id} ${label}`, () => work(member));
    }
  };
  const { network, output } = cluster;
  round(
    (member) => member.busy,
    "handling Ready",
    (member) => output.print(...member.processReady()),
  );
  round(
    ({ id }) => network.has({ to: id }),
    "receiving messages",
    ({ id }) => deliver(cluster, { to: id }),
  );
  round(
    (member) => member.appending,
    "processing append thread",
    (member) => {
      while (member.appending) output.print(...member.processAppendThread());
    },
  );
  round(
    (member) => member.applying,
    "processing apply thread",
    (member) => {
      while (member.applying) output.print(...member.processApplyThread());
    },
  );
  return busy;
}
