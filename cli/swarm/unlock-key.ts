import type { Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present } from "../flag.ts";
import { unlockLine } from "./unlock-line.ts";

export const unlockKey = command({
  usage: "swarm unlock-key [OPTIONS]",
  summary: "Show or rotate the key that unlocks restarted managers",
  about:
    "Shows the key that a restarted manager needs while autolock is on. --rotate makes a new one: managers that are off " +
    "meanwhile can be unlocked with the old key or with the new one.",
  examples: [
    ["skein swarm unlock-key", "the key, and what to do with it"],
    ["skein swarm unlock-key --rotate -q", "a new key, nothing else"],
  ],
  next: "keep it where it is found without the swarm",
  flags: { quiet: present("Only the key", "q"), rotate: present("Make a new key") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    if (values.rotate === true) {
      const swarm = await api.get<Swarm>("/swarm");
      if (swarm.Spec.EncryptionConfig?.AutoLockManagers !== true) {
        throw new CliFailure("cannot rotate because autolock is not turned on");
      }
      const query = {
        version: String(swarm.Version.Index),
        rotateWorkerToken: "false",
        rotateManagerToken: "false",
        rotateManagerUnlockKey: "true",
      };
      await api.post("/swarm/update", { query, body: swarm.Spec });
      if (values.quiet !== true) terminal.print("Successfully rotated manager unlock key.\n");
    }
    const line = await unlockLine(api);
    if (line === undefined) throw new CliFailure("no unlock key is set");
    terminal.print(values.quiet === true ? `${line.key}\n` : line.text);
    return 0;
  },
});
