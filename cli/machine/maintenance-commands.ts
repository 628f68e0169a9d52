import { CliError } from "../../client/error.ts";
import type { Node } from "../../model/api/responses.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { readSshContext, writeSshContext } from "../context/store.ts";
import { boolFlag, durationFlag, type FlagValues, stringFlag, stringListFlag } from "../flag.ts";
import { parseSshAddress } from "../ssh/address.ts";
import { getNodeName, sshLabel } from "./cluster.ts";
import { createHostFactory, passwordStdinFlag } from "./host.ts";
import type { MaintenanceContext } from "./members.ts";
import { toNodeApi } from "./node-api.ts";
import { packageFlag, selectPackageSource, versionFlag } from "./package-source.ts";
import { allowQuorumLossFlag } from "./quorum.ts";
import { rebootNodes } from "./reboot.ts";
import { removeNodes } from "./remove.ts";
import { createSession, dryRunFlag } from "./session.ts";
import { upgradeCluster } from "./upgrade.ts";

const maintenanceFlags = {
  timeout: durationFlag("Maximum time to wait for a node to drain or to be ready (default 5m)"),
  "password-stdin": passwordStdinFlag,
  "dry-run": dryRunFlag,
};

export const upgrade = command({
  usage: "machine upgrade [OPTIONS] [[USER@]HOST...]",
  summary: "Upgrade Skein on all nodes, one node at a time",
  about:
    "Back up the cluster state, and install the package on the non-leader managers first, then the leader, then the workers. Containers keep running. The " +
    "command stops at the first node that does not become ready. It connects to the SSH address in each node's skein.ssh label, unless you " +
    "specify the node's address. If the command is interrupted, run it again. A rollback to the previous minor version also returns the cluster to its " +
    "state from before the upgrade. It lists the changes that this loses, and prompts first.",
  examples: [
    ["skein machine upgrade", "Upgrade all nodes to the version of this CLI"],
    ["skein machine upgrade --rollback", "Roll back the last upgrade"],
  ],
  next: "skein node ls",
  flags: {
    package: packageFlag,
    version: versionFlag,
    rollback: boolFlag("Install the build that each node had before the last upgrade"),
    yes: yesFlag,
    skip: stringListFlag("Do not change this node", { placeholder: "node" }),
    recipient: stringFlag("Encrypt the backup to this age public key (default: generate and print a key)", "r"),
    "allow-quorum-loss": allowQuorumLossFlag,
    ...maintenanceFlags,
  },
  arguments: { min: 0 },
  run: async (context, values, targets) => {
    const { rollback, recipient } = values;
    if (rollback === true && (values.package.length > 0 || values.version !== undefined || recipient !== undefined))
      throw new CliError("conflicting options: --rollback takes no --package, no --version and no --recipient", 125);
    if (recipient !== undefined && !/^age1[a-z\d]+$/.test(recipient))
      throw new CliError("invalid --recipient: specify an age public key, which starts with age1", 125);
    const maintenance = createMaintenanceContext(context, values);
    await upgradeCluster({
      ...maintenance,
      source: rollback === true ? "previous" : selectPackageSource(context, maintenance.session, values),
      addresses: targets.map(parseSshAddress),
      contextManagers: context.api.ssh?.managers ?? [],
      skip: values.skip,
      allowQuorumLoss: values["allow-quorum-loss"] === true,
      backup: { directory: context.directory, recipient },
      confirm: () =>
        confirmDataLoss(context, {
          yes: values.yes,
          unattendedError: "nothing was changed: to return to that state, run the command again with --yes",
        }),
    });
    return 0;
  },
});

export const reboot = command({
  usage: "machine reboot [OPTIONS] [NODE...]",
  summary: "Drain and reboot nodes, one node at a time",
  about:
    "Drain a node, reboot its host over SSH, and restore its availability when it is ready. The next node is rebooted once all services " +
    "are back to their previous number of running tasks. A manager is rebooted only while the other managers have a quorum. " +
    "If the command of --run fails, that node returns to service without a reboot, and no further node is changed.",
  examples: [
    ["skein machine reboot w1", "Reboot one node"],
    ["skein machine reboot --all --run 'apt-get update; apt-get -y upgrade'", "Patch and reboot all nodes"],
  ],
  next: "run 'skein service rebalance SERVICE' to move tasks back to the rebooted nodes",
  flags: {
    all: boolFlag("Reboot all nodes"),
    "allow-quorum-loss": allowQuorumLossFlag,
    run: stringFlag("Shell command to run as root on each drained host, before its reboot"),
    ...maintenanceFlags,
  },
  arguments: { min: 0 },
  run: async (context, values, names) => {
    if (values.run?.trim() === "") throw new CliError("--run is empty: specify a command, or omit the flag", 125);
    if ((values.all === true) === names.length > 0) throw new CliError("specify either nodes or --all", 125);
    await rebootNodes({
      ...createMaintenanceContext(context, values),
      names: values.all === true ? "all" : names,
      command: values.run,
      allowQuorumLoss: values["allow-quorum-loss"] === true,
    });
    return 0;
  },
});

export const remove = command({
  usage: "machine rm [OPTIONS] NODE [NODE...]",
  summary: "Drain nodes and remove them from the cluster",
  about:
    "Drain a node, and demote it if it is a manager. The host then leaves the cluster, and the node is removed from the node list and the current " +
    "context. Skein, Docker Engine and the volumes stay on the host. The command never removes a manager that is needed for quorum.",
  examples: [
    ["skein machine rm w1", "Remove a worker"],
    ["skein machine rm --force m3", "Remove a manager whose host has failed permanently"],
  ],
  next: "skein node ls",
  flags: {
    force: boolFlag("Remove the node even if its host is unreachable, or if its data or tasks cannot be moved", "f"),
    yes: yesFlag,
    ...maintenanceFlags,
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    await removeNodes({
      ...createMaintenanceContext(context, values),
      names,
      force: values.force === true,
      confirmRisks: (losesData) =>
        confirmDataLoss(context, {
          yes: values.yes,
          ...(losesData && {
            unattendedError: "nothing was changed, because the removal loses data: add --yes to accept that",
          }),
        }),
      onRemoved: (node) => removeFromContext(context, node),
    });
    return 0;
  },
});

function createMaintenanceContext(context: Context, values: FlagValues<typeof maintenanceFlags>): MaintenanceContext {
  const timeoutMs = values.timeout === undefined ? 300_000 : values.timeout / 1e6;
  if (timeoutMs <= 0) throw new CliError("invalid --timeout: specify a positive duration, such as 10m", 125);
  return {
    session: createSession(context),
    api: toNodeApi(context.api),
    createHost: createHostFactory(context, { passwordStdin: values["password-stdin"] }),
    isDryRun: values["dry-run"] === true,
    timeoutMs,
  };
}

function removeFromContext({ api, environment, terminal }: Context, node: Node): void {
  const name = api.ssh?.contextName;
  if (name === undefined) return;
  const labelHost = node.Spec.Labels?.[sshLabel]?.replace(/^.*@|:\d+$/g, "").replace(/^\[|\]$/g, "");
  const savedManagers = readSshContext(name, environment) ?? [];
  const remainingManagers = savedManagers.filter(
    ({ host }) => ![labelHost, getNodeName(node), node.Status.Addr].includes(host),
  );
  if (remainingManagers.length === 0)
    terminal.warn(`Warning: the context "${name}" has no other manager. Create a context for a remaining manager.\n`);
  else if (remainingManagers.length < savedManagers.length) writeSshContext(name, remainingManagers, environment);
}
