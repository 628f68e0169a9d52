import type { ConfigChange, MemberChange, Transition } from "../../../core/types.ts";
import { type Arguments, asBoolean } from "../arguments.ts";
import type { Handler, ScenarioCluster } from "../cluster.ts";
import type { LegacyChange } from "../describe.ts";
import { CommandError, ScenarioError } from "../scenario-error.ts";

/** Commands that propose entries and configuration changes. */
export const proposeCommands: Readonly<Record<string, Handler>> = {
  propose: (cluster, args) => {
    if (args.all.length !== 2) throw new ScenarioError("propose requires a member ID and one value");
    const data = new TextEncoder().encode(args.positional(1));
    cluster.member(args.number(0)).propose({ kind: "normal", data });
  },
  "propose-conf-change": proposeChange,
};

function proposeChange(cluster: ScenarioCluster, args: Arguments, input: string): void {
  const unknownOption = args.all.find(
    ({ key, values }) => values !== undefined && !["v1", "transition", "strict"].includes(key),
  );
  if (unknownOption !== undefined) throw new CommandError(`unknown command ${unknownOption.key}`);
  const change = parseChange(args, input);
  const member = cluster.member(args.number(0));
  if (!args.flag("strict")) {
    member.propose({ kind: "change", change });
    return;
  }
  const result = member.act((core) => core.propose([{ kind: "change", change }]));
  if (result.kind === "refused") throw new CommandError(`refused: ${result.refusal}: ${result.detail}`);
}

function parseChange(args: Arguments, input: string): ConfigChange | LegacyChange {
  const transition = parseTransition(args.value("transition") ?? "auto");
  const changes = parseMemberChanges(input);
  if (!asBoolean(args.value("v1") ?? "false")) return { transition, changes };
  if (changes.length !== 1 || transition !== "auto") {
    throw new CommandError("v1 conf change can only have one operation and no transition");
  }
  return { transition, changes, legacy: true };
}

function parseTransition(token: string): Transition {
  if (token === "auto" || token === "implicit" || token === "explicit") return token;
  throw new CommandError(`unknown transition ${token}`);
}

const kinds: ReadonlyMap<string, MemberChange["kind"]> = new Map([
  ["v", "add-voter"],
  ["l", "add-learner"],
  ["r", "remove"],
  ["u", "update"],
]);

/** Parses changes such as `v1 l2 r3 u4`, which may also be separated by commas or plus signs. */
function parseMemberChanges(input: string): readonly MemberChange[] {
  const tokens = input.split(/[\s,+]+/).filter((token) => token !== "");
  return tokens.map((token) => {
    if (token.length < 2) throw new CommandError(`unknown token ${token}`);
    const kind = kinds.get(token.charAt(0));
    if (kind === undefined) throw new CommandError(`unknown input: ${token}`);
    const id = token.slice(1);
    if (!/^\d+$/.test(id)) throw new CommandError(`strconv.ParseUint: parsing ${JSON.stringify(id)}: invalid syntax`);
    return { kind, id: Number(id), address: "" };
  });
}
