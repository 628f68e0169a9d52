import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";

export const leave = command({
  usage: "swarm leave [OPTIONS]",
  summary: "Leave the swarm",
  about:
    "Leave the swarm and stop this node's tasks. Demote a manager first, so that the remaining managers keep quorum. Volumes remain on this host, and tasks that need their data stay pending until the host rejoins.",
  examples: [
    ["skein swarm leave", "Make this worker leave the swarm"],
    ["skein swarm leave --force", "Make this manager leave the swarm, even if the swarm loses quorum"],
  ],
  next: "run 'skein node rm NAME' on a manager to remove the node from the node list",
  flags: {
    force: boolFlag(
      "Force this node to leave the swarm even if it is a manager, or has data that a service needs",
      "f",
    ),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    await api.post("/swarm/leave", { query: { force: values.force === true ? "1" : undefined } });
    terminal.print("Node left the swarm.\n");
    return 0;
  },
});
