import type { Info, Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { CliError } from "../error.ts";
import { boolFlag } from "../flag.ts";
import { formatJoinInstructions } from "./join-instructions.ts";

export const joinToken = command({
  usage: "swarm join-token [OPTIONS] (worker|manager)",
  summary: "Display or rotate join tokens",
  about:
    "Print the command for joining the swarm as a worker or manager. --rotate invalidates the old token, but does not affect nodes that have already joined.",
  examples: [
    ["skein swarm join-token worker", "Print the join command for a worker"],
    ["skein swarm join-token --rotate -q manager", "Rotate the manager token and print only the new token"],
  ],
  next: "run the printed command on the new host",
  flags: { quiet: boolFlag("Only display the token", "q"), rotate: boolFlag("Rotate the join token") },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, values, [role = ""]) => {
    if (role !== "worker" && role !== "manager") throw new CliError(`unknown role ${role}: must be worker or manager`);
    if (values.rotate === true) {
      const before = await api.get<Swarm>("/swarm");
      const query = {
        version: String(before.Version.Index),
        rotateWorkerToken: String(role === "worker"),
        rotateManagerToken: String(role === "manager"),
        rotateManagerUnlockKey: "false",
      };
      await api.post("/swarm/update", { query, body: before.Spec });
      if (values.quiet !== true) terminal.print(`Successfully rotated ${role} join token.\n\n`);
    }
    const swarm = await api.get<Swarm>("/swarm");
    if (values.quiet === true) {
      terminal.print(`${role === "worker" ? swarm.JoinTokens.Worker : swarm.JoinTokens.Manager}\n`);
      return 0;
    }
    const info = await api.get<Info>("/info");
    terminal.print(await formatJoinInstructions(api, info.Swarm.NodeID, role));
    return 0;
  },
});
