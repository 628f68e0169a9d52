import { CliError } from "../../client/error.ts";
import { parseKeyValues } from "../../client/text/strings.ts";
import { readTargetKey } from "../backup/password.ts";
import { credentialFlags, readNewCredentials } from "../backup/target.ts";
import { type Context, command } from "../command.ts";
import { findDockerWarning } from "../context/docker-support.ts";
import { hasContext, readSshContext, useContext, writeSshContext } from "../context/store.ts";
import { formatFindings } from "../doctor.ts";
import { boolFlag, type FlagValues, stringFlag, stringListFlag, uintFlag } from "../flag.ts";
import { formatSshTarget, parseSshAddress, type SshAddress } from "../ssh/address.ts";
import { parseSubnet } from "./addresses.ts";
import { createHosts, passwordStdinFlag } from "./host.ts";
import { applyJoin, runDoctor } from "./join.ts";
import { formatJoinPlan, type JoinRequest, planJoin } from "./join-plan.ts";
import { toNodeApi } from "./node-api.ts";
import { packageFlag, selectPackageSource, versionFlag } from "./package-source.ts";
import { finishRebuild, type RebuildRequest } from "./rebuild.ts";
import { scripts } from "./scripts.ts";
import { createSession, dryRunFlag, printTable, runForAllItems, runWithErrorHint } from "./session.ts";

const joinFlags = {
  package: packageFlag,
  subnet: stringFlag(
    "Subnet from which to select each host's address for cluster traffic (default: prefer private addresses)",
  ),
  encrypt: boolFlag("Encrypt traffic between nodes (default: only if they use public addresses)"),
  label: stringListFlag("Add a node label (key=value)"),
  "password-stdin": passwordStdinFlag,
  "dry-run": dryRunFlag,
};

const rebuildFlags = {
  restore: stringFlag("URL of a backup target from which to restore a lost cluster with all its data"),
  "key-file": stringFlag("File with the encryption key of that target"),
  backup: stringFlag("ID of the backup of the cluster state to restore (default: the newest backup)"),
  resume: boolFlag("Start the restored services, and resume backups. Never use this in a drill"),
  ...credentialFlags,
};

export const init = command({
  usage: "machine init [OPTIONS] [USER@]HOST [[USER@]HOST...]",
  summary: "Create a cluster on one or more servers",
  about:
    "Check the servers over SSH, install Docker Engine and Skein, and join the servers into a new cluster. Then save the cluster as the " +
    "current context, and run 'skein doctor'. The user must be root or be allowed to use sudo. If the command is interrupted, run it again. " +
    "With --restore, rebuild a lost cluster from its backups instead. Its services stay stopped unless you add --resume.",
  examples: [
    ["skein machine init --name prod ops@m1 ops@m2 ops@m3 ops@w1", "Create a cluster with three managers and a worker"],
    [
      "skein machine init --restore s3:https://s3.example.com/backups --key-file backup.key --resume ops@m1",
      "Rebuild a lost cluster",
    ],
  ],
  next: "skein stack deploy -c compose.yml NAME",
  flags: {
    name: stringFlag('Name of the context to create (default "skein")'),
    managers: uintFlag("Number of hosts that become managers (default 3, or 1 if there are fewer than three hosts)"),
    "no-vote": boolFlag("Make the second host a manager without a vote (recommended for two servers)"),
    version: versionFlag,
    ...joinFlags,
    ...rebuildFlags,
  },
  arguments: { min: 1 },
  run: async (context, values, targets) => {
    const noVote = values["no-vote"] === true;
    const { name = "skein", managers: managerCount = noVote ? 2 : targets.length < 3 ? 1 : 3 } = values;
    if (noVote && (managerCount !== 2 || targets.length < 2))
      throw new CliError(
        "--no-vote makes the first two hosts the managers: specify two hosts or more, and omit --managers",
        125,
      );
    if (managerCount < 1 || managerCount > targets.length)
      throw new CliError(`invalid --managers: specify a number from 1 to ${targets.length} (the number of hosts)`, 125);
    if (!/^[a-zA-Z0-9][\w.+-]+$/.test(name) || name === "default")
      throw new CliError(
        `invalid --name "${name}": use two or more letters, digits and "_.+-", but not "default"`,
        125,
      );
    const addresses = targets.map(parseSshAddress);
    const savedManagers = readSshContext(name, context.environment) ?? [];
    const contextIncludesFirstHost = savedManagers.some(({ host }) => host === addresses[0]?.host);
    const problems =
      hasContext(name, context.environment) && !contextIncludesFirstHost
        ? [
            `the context "${name}" belongs to another cluster. Choose another name with --name, or add hosts to that cluster with \`skein machine add\``,
          ]
        : [];
    const rebuild = readRebuildRequest(context, values);
    return join(context, values, addresses, { managerCount, noVote, cluster: undefined, problems, rebuild }, name);
  },
});

function readRebuildRequest(context: Context, values: FlagValues<typeof rebuildFlags>): RebuildRequest | undefined {
  const { restore: URL, "key-file": keyFile, backup: backupId, resume } = values;
  if (URL === undefined) {
    const [flag] = Object.entries(values).find(([name, value]) => name in rebuildFlags && value !== undefined) ?? [];
    if (flag !== undefined) throw new CliError(`--${flag} requires --restore`, 125);
    return undefined;
  }
  if (keyFile === undefined)
    throw new CliError("--restore requires --key-file, with the key of the backup target", 125);
  const Credentials = readNewCredentials(URL, values, context);
  const target = { URL, Key: readTargetKey(keyFile, context.directory), Credentials };
  return { target, backupId, resumes: resume === true };
}

export const add = command({
  usage: "machine add [OPTIONS] [USER@]HOST [[USER@]HOST...]",
  summary: "Add one or more servers to the cluster",
  about:
    "Check the servers over SSH, install Docker Engine and the cluster's version of Skein, and join the servers to the current cluster. Then run 'skein doctor'. " +
    "New managers are added to the current SSH context. If the command is interrupted, run it again.",
  examples: [
    ["skein machine add --no-vote ops@m2", "Add a second server"],
    ["skein machine add --manager root@192.0.2.12 root@192.0.2.13", "Add two managers"],
  ],
  next: "skein node ls",
  flags: {
    manager: boolFlag("Join the hosts as managers"),
    "no-vote": boolFlag("Join the host as a manager without a vote (recommended for the second server)"),
    ...joinFlags,
  },
  arguments: { min: 1 },
  run: (context, values, targets) => {
    const noVote = values["no-vote"] === true;
    if (noVote && targets.length > 1)
      throw new CliError("--no-vote accepts only one host. To add two managers, use --manager", 125);
    const managerCount = values.manager === true || noVote ? targets.length : 0;
    const request = { managerCount, noVote, cluster: toNodeApi(context.api), problems: [] };
    return join(context, values, targets.map(parseSshAddress), request, context.api.ssh?.contextName);
  },
});

async function join(
  context: Context,
  values: FlagValues<typeof joinFlags> & { readonly version?: string | undefined },
  addresses: readonly SshAddress[],
  request: Pick<JoinRequest, "managerCount" | "noVote" | "cluster" | "problems" | "rebuild">,
  contextName: string | undefined,
): Promise<number> {
  const session = createSession(context);
  const { environment } = context;
  const labels = parseKeyValues(values.label);
  if ("" in labels) throw new CliError("invalid --label: expected key=value", 125);
  const subnet = values.subnet === undefined ? undefined : parseSubnet(values.subnet);
  const packages = selectPackageSource(context, session, values);
  const hosts = createHosts(context, addresses, { passwordStdin: values["password-stdin"] });
  session.log(`Checking ${hosts.map(({ name }) => name).join(", ")}`);
  const plan = await planJoin({ ...request, hosts, packages, subnet, encrypt: values.encrypt });
  const managers =
    contextName === undefined ? [] : plan.steps.filter(({ role }) => role === "manager").map(({ machine }) => machine);
  const nonRootManagers = managers.filter(({ facts }) => facts.user !== "root");
  printTable(session, formatJoinPlan(plan));
  for (const note of plan.notes) session.log(note);
  for (const { facts } of nonRootManagers)
    session.log(
      `${facts.hostname}: the user ${facts.user} will be added to the docker group, so that sudo is not needed to use the cluster`,
    );
  if (values["dry-run"] === true) return 0;

  const { findings, serviceError } = await runWithErrorHint(
    () => "Run the same command again to continue.",
    async () => {
      const cluster = await applyJoin(session, plan, labels);
      await runForAllItems(nonRootManagers, ({ host, facts }) =>
        host.run(scripts.joinDockerGroup, [facts.user], { isRepeatable: true }),
      );
      if (contextName !== undefined && managers.length > 0) {
        // After a rebuild, the context's previous servers are lost.
        const previous = plan.rebuild === undefined ? (readSshContext(contextName, environment) ?? []) : [];
        const all = [...previous, ...managers.map(({ host }) => host.address)];
        writeSshContext(contextName, all, environment);
        if (request.cluster === undefined) useContext(contextName, environment);
        const targets = [...new Set(all.map(formatSshTarget))].join(", ");
        const dockerWarning = await findDockerWarning(context, contextName);
        const clients = dockerWarning === undefined ? "skein and docker" : "skein";
        session.log(`The current context "${contextName}" connects ${clients} to ${targets}`);
        if (dockerWarning !== undefined) context.terminal.warn(dockerWarning);
      }
      const serviceError = plan.rebuild === undefined ? undefined : await finishRebuild(session, cluster, plan.rebuild);
      session.log("Running skein doctor");
      return { findings: await runDoctor(cluster), serviceError };
    },
  );
  for (const line of formatFindings(findings)) session.log(line);
  if (serviceError !== undefined) throw new CliError(serviceError, 2);
  if (findings.some(({ Severity }) => Severity === "error"))
    throw new CliError(
      "The nodes have joined, but the checks found the errors above. Fix them, and then run `skein doctor`.",
      2,
    );
  session.log("The cluster is ready.");
  return 0;
}
