import type { Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { present } from "../flag.ts";
import { changedLabels, encryptionFlags } from "./encryption-flags.ts";
import { changedSwarmSpec, specFlags } from "./spec-flags.ts";
import { unlockLine } from "./unlock-line.ts";

export const update = command({
  usage: "swarm update [OPTIONS]",
  summary: "Change settings of the swarm",
  about: "Changes settings that hold for the whole swarm. What no flag names stays.",
  examples: [
    ["skein swarm update --dispatcher-heartbeat 5s", "as Docker Swarm: fewer messages, slower to see a dead node"],
    ["skein swarm update --autolock", "encrypt what managers keep on their disks, and show the key"],
  ],
  next: "skein info shows the swarm's state",
  flags: {
    ...specFlags,
    ...encryptionFlags,
    "rotate-encryption-keys": present("Replace the keys of encrypted traffic, node by node"),
    autolock: present("Encrypt the managers' keys, or with =false stop it"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const swarm = await api.get<Swarm>("/swarm");
    const spec = { ...changedSwarmSpec(swarm.Spec, values), Labels: changedLabels(swarm.Spec.Labels, values) };
    const locks = values.autolock ?? swarm.Spec.EncryptionConfig?.AutoLockManagers ?? false;
    const query = {
      version: String(swarm.Version.Index),
      rotateWorkerToken: "false",
      rotateManagerToken: "false",
      rotateManagerUnlockKey: "false",
    };
    await api.post("/swarm/update", { query, body: { ...spec, EncryptionConfig: { AutoLockManagers: locks } } });
    terminal.print("Swarm updated.\n");
    const begins = locks && swarm.Spec.EncryptionConfig?.AutoLockManagers !== true;
    const line = begins ? await unlockLine(api) : undefined;
    if (line !== undefined) terminal.print(line.text);
    return 0;
  },
});
