import type { Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { present } from "../flag.ts";
import { changedLabels, encryptionFlags } from "./encryption-flags.ts";
import { changedSwarmSpec, specFlags } from "./spec-flags.ts";
import { unlockLine } from "./unlock-line.ts";

export const update = command({
  usage: "swarm update [OPTIONS]",
  summary: "Update the swarm settings",
  about: "Update swarm-wide settings. Settings that you do not specify are unchanged.",
  examples: [
    [
      "skein swarm update --dispatcher-heartbeat 5s",
      "Use Docker Swarm's heartbeat period (less traffic, but slower failure detection)",
    ],
    ["skein swarm update --autolock", "Enable autolock to encrypt manager data at rest, and print the unlock key"],
  ],
  next: "run 'skein info' to view the swarm's status",
  flags: {
    ...specFlags,
    ...encryptionFlags,
    "rotate-encryption-keys": present("Rotate the traffic encryption keys, one node at a time"),
    autolock: present("Change the manager autolocking setting (true|false)"),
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
