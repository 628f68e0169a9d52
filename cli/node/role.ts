import { type Command, type Context, command } from "../command.ts";
import { forEachName } from "../for-each-name.ts";
import { changeNode } from "./change.ts";
import { warnAboutTwoManagers } from "./two-managers.ts";

export const promote: Command = command({
  usage: "node promote NODE [NODE...]",
  summary: "Promote one or more nodes to manager",
  about:
    "Promote one or more nodes to manager. Use an odd number of managers: three tolerate one failure, and five tolerate two.",
  examples: [
    ["skein node promote w1", "Promote one node"],
    ["skein node promote w1 w2", "Promote two nodes"],
  ],
  next: "run 'skein node ls' to check that the new managers are Reachable",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) => setRole(context, names, "manager"),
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
