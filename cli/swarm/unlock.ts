import type { Info } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { readPassword } from "../read-password.ts";

export const unlock = command({
  usage: "swarm unlock",
  summary: "Unlock this manager after a restart",
  about:
    "Gives a locked manager its key, which is typed or comes from standard input. Its containers have been going on meanwhile; now it takes " +
    "part in the swarm again.",
  examples: [
    ["skein swarm unlock", "and type the key"],
    ["pass show swarm | skein swarm unlock", "from a password manager"],
  ],
  next: "skein node ls shows the manager as reachable",
  flags: {},
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, signal }) => {
    const { Swarm } = await api.get<Info>("/info");
    if (Swarm.LocalNodeState === "inactive") throw new CliFailure("error: this node is not part of a swarm");
    if (Swarm.LocalNodeState !== "locked") throw new CliFailure("error: swarm is not locked");
    const UnlockKey = await readPassword("Enter unlock key: ", terminal, signal);
    await api.post("/swarm/unlock", { body: { UnlockKey } });
    return 0;
  },
});
