import { withClusterName } from "../../client/api/cluster-name.ts";
import type { Swarm } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { applyEncryptionFlags, encryptionFlags } from "./encryption-flags.ts";
import { waitForEncryption } from "./encryption-wait.ts";
import { fetchUnlockInstructions } from "./instructions.ts";
import { applySwarmFlags, specFlags } from "./spec-flags.ts";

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
    name: stringFlag("Display name of the cluster in the dashboard (an empty string removes the name)"),
    ...specFlags,
    ...encryptionFlags,
    "rotate-encryption-keys": boolFlag("Rotate the traffic encryption keys, one node at a time"),
    "image-cache": boolFlag("Download each image from a registry once, and share it between nodes (true|false)"),
    "log-archive-size": stringFlag(
      "Disk space on each node for the logs of removed tasks, or 0 for none (default 512m)",
    ),
    autolock: boolFlag("Change the manager autolocking setting (true|false)"),
  },
  arguments: { min: 0, max: 0 },
  run: async (context, values) => {
    const { api, terminal } = context;
    const swarm = await api.get<Swarm>("/swarm");
    const labelsWithName =
      values.name === undefined ? swarm.Spec.Labels : withClusterName(swarm.Spec.Labels, values.name);
    const labels = applyEncryptionFlags(labelsWithName, values);
    const isImageCacheEnabled = values["image-cache"];
    const Labels = {
      ...labels,
      ...(isImageCacheEnabled !== undefined && { "skein.image-cache": String(isImageCacheEnabled) }),
      ...(values["log-archive-size"] !== undefined && { "skein.log-archive-size": values["log-archive-size"] }),
    };
    const spec = { ...applySwarmFlags(swarm.Spec, values), Labels };
    const isAutolockEnabled = values.autolock ?? swarm.Spec.EncryptionConfig?.AutoLockManagers ?? false;
    const query = {
      version: String(swarm.Version.Index),
      rotateWorkerToken: "false",
      rotateManagerToken: "false",
      rotateManagerUnlockKey: "false",
    };
    await api.post("/swarm/update", {
      query,
      body: { ...spec, EncryptionConfig: { AutoLockManagers: isAutolockEnabled } },
    });
    terminal.print("Swarm updated.\n");
    const isEnablingAutolock = isAutolockEnabled && swarm.Spec.EncryptionConfig?.AutoLockManagers !== true;
    const instructions = isEnablingAutolock ? await fetchUnlockInstructions(api) : undefined;
    if (instructions !== undefined) terminal.print(instructions.text);
    if (values.encrypt !== undefined) await waitForEncryption(context);
    return 0;
  },
});
