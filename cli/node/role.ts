import { CliError } from "../../client/error.ts";
import type { Node } from "../../model/api/responses.ts";
import { findNoVoteProblem, voterLabel } from "../../model/shared/voter-label.ts";
import { type Command, type Context, command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { forEachName } from "../for-each-name.ts";
import { changeNode } from "./change.ts";
import { warnAboutTwoManagers } from "./two-managers.ts";

export const promote: Command = command({
  usage: "node promote [OPTIONS] NODE [NODE...]",
  summary: "Promote one or more nodes to manager",
  about:
    "Promote one or more nodes to manager. Use an odd number of managers: three tolerate one failure, and five tolerate two. " +
    "With two servers, use --no-vote: the second manager then has a copy of the cluster state, but quorum does not depend on it.",
  examples: [
    ["skein node promote --no-vote w1", "Make the second of two servers a manager without a vote"],
    ["skein node promote w1 w2", "Promote two nodes"],
  ],
  next: "run 'skein node ls' to check that the new managers are Reachable",
  flags: { "no-vote": boolFlag("Give the node no vote while the cluster has two managers") },
  arguments: { min: 1 },
  run: (context, values, names) =>
    values["no-vote"] === true ? promoteWithoutVote(context, names) : setRole(context, names, "manager"),
});

export const demote: Command = command({
  usage: "node demote NODE [NODE...]",
  summary: "Demote one or more managers to worker",
  about: "Demote one or more managers to worker. Their tasks keep running. The last manager cannot be demoted.",
  examples: [
    ["skein node demote m3", "Demote m3 before it leaves the swarm"],
    ["skein node demote m2 m3", "Demote two managers"],
  ],
  next: "skein node ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) => setRole(context, names, "worker"),
});

async function promoteWithoutVote(context: Context, names: readonly string[]): Promise<number> {
  if (names.length > 1) throw new CliError("--no-vote accepts only one node: the second of two managers", 125);
  const { api } = context;
  return await forEachName(context, names, async (name) => {
    const { ID } = await api.get<Node>(`/nodes/${encodeURIComponent(name)}`);
    const others = (await api.get<readonly Node[]>("/nodes")).filter(
      (node) => node.ID !== ID && node.Spec.Role === "manager",
    );
    const problem = findNoVoteProblem(others.length);
    if (problem !== undefined) throw new CliError(problem);
    await changeNode(api, ID, (spec) => ({
      ...spec,
      Role: "manager",
      Labels: { ...spec.Labels, [voterLabel]: "false" },
    }));
    // The vote moves if the other manager had none.
    for (const other of others.filter(({ Spec }) => Spec.Labels?.[voterLabel] === "false")) {
      await changeNode(api, other.ID, ({ Labels: { [voterLabel]: _, ...Labels }, ...spec }) => ({ ...spec, Labels }));
    }
    return `Node ${name} promoted to a manager without a vote.`;
  });
}

async function setRole(context: Context, names: readonly string[], role: "worker" | "manager"): Promise<number> {
  const exitCode = await forEachName(context, names, async (name) => {
    const before = await changeNode(context.api, name, (spec) => (spec.Role === role ? spec : { ...spec, Role: role }));
    if (before.Spec.Role === role) return `Node ${name} is already a ${role}.`;
    return role === "manager"
      ? `Node ${name} promoted to a manager in the swarm.`
      : `Manager ${name} demoted in the swarm.`;
  });
  // A manager that has demoted itself can no longer list the nodes.
  if (exitCode === 0 && role === "manager") await warnAboutTwoManagers(context);
  return exitCode;
}
