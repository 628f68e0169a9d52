import { ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { getRegistryAuthHeader } from "../api/registry-auth.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { boolFlag, durationFlag, type FlagValues } from "../flag.ts";
import { isPublicAddress } from "../machine/addresses.ts";
import { checkInstallation, checkNewNode, throwIfProblems } from "../machine/checks.ts";
import { inspectHosts } from "../machine/facts.ts";
import { createHostFactory, passwordStdinFlag } from "../machine/host.ts";
import { installSkein } from "../machine/install.ts";
import { withLock } from "../machine/lock.ts";
import { createNodeApi } from "../machine/node-api.ts";
import { packageFlag, resolvePackages, selectPackageSource } from "../machine/package-source.ts";
import { createSession, getCliMessage, runForAllItems, runWithErrorHint } from "../machine/session.ts";
import { formatSshUrl, parseSshAddress, skeinSocket } from "../ssh/address.ts";
import { createEngineApi } from "./engine-api.ts";
import { checkNetwork, createCluster, importObjects, type ServiceCreator } from "./import.ts";
import { describeFailure, lostManagerAdvice } from "./nodes.ts";
import { createPlan, ports } from "./plan.ts";
import { checkFinish, rejectUnrecordedTakeover } from "./preflight.ts";
import { formatPlan } from "./report.ts";
import { archivePath } from "./scripts.ts";
import { removeSecretReader } from "./secrets.ts";
import { defaultMonitorMs, reportResult } from "./start-services.ts";
import { readState, type TakeoverState, writeState } from "./state.ts";
import { getFinishSteps, moveToSkein, readSwarmSnapshot, returnToSwarm, saveSwarmState } from "./steps.ts";
import { findContainer } from "./switch.ts";
import { connectMembers, identifyMember, type Member, runSteps, type Step, type Takeover } from "./takeover.ts";

const hostArguments = "[OPTIONS] [USER@]MANAGER [[USER@]HOST...]";
const loginFlags = { "password-stdin": passwordStdinFlag };
const timeoutFlags = {
  timeout: durationFlag("Maximum time to wait for tasks to stop or start (default 5m)"),
  monitor: durationFlag("Duration to monitor the started tasks for failure (default 1m)"),
};
const planFlags = {
  ...loginFlags,
  package: packageFlag,
  "discard-anonymous-volumes": boolFlag("Proceed even though the data in anonymous volumes will be lost"),
};

export const plan = command({
  usage: `takeover plan ${hostArguments}`,
  summary: "Check whether a Docker Swarm can move to Skein",
  about:
    "Read a running Docker Swarm over SSH, and list the objects that would move, any features that Skein does not support, and the expected downtime. Nothing is changed. " +
    "By default, the command logs in to each other node at its Swarm address, with the same user name as on the manager. To override this, list the SSH addresses of the nodes. The exit code is 1 if there are problems.",
  examples: [
    ["skein takeover plan root@203.0.113.1", "Check a Swarm through one of its managers"],
    ["skein takeover plan admin@m1 admin@w1 admin@w2", "Specify the SSH address of every node"],
  ],
  flags: planFlags,
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const takeover = await connect(context, values, names);
    const { phase } = takeover.state;
    if (phase !== "swarm") throw new CliError(describePhase(phase, names));
    await inspect(context, takeover, values);
    context.terminal.printLine(
      "Found no problems. To move the Swarm, run `skein takeover start` with the same arguments.",
    );
    return 0;
  },
});

export const start = command({
  usage: `takeover start ${hostArguments}`,
  summary: "Move a Docker Swarm to Skein",
  about:
    "Install Skein on the nodes of a Docker Swarm, and copy the nodes, networks, secrets, configs and services. Then stop all services in Swarm, and start them in Skein " +
    "on the nodes that have their data. The Swarm is kept until `skein takeover finish`. If the command is interrupted, run it again with the same manager.",
  examples: [
    ["skein takeover start root@203.0.113.1", "Move a Swarm to Skein through one of its managers"],
    ["skein takeover start --with-registry-auth admin@m1", "Also store your registry credentials for private images"],
  ],
  flags: {
    ...planFlags,
    ...timeoutFlags,
    "with-registry-auth": boolFlag("Send this computer's registry credentials to Skein"),
    yes: boolFlag("Do not prompt for confirmation of --discard-anonymous-volumes", "y"),
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const takeover = await runWithAdvice(context, values, names, async (takeover) => {
      await runWithLock(takeover, "start", async () => {
        if (takeover.state.phase === "skein") return;
        await moveToSkein(takeover, () => getPreparationSteps(context, takeover, values));
      });
    });
    await reportResult(takeover, "Skein");
    context.terminal.printLine(describeNextCommands("skein", names));
    context.terminal.printLine(
      `To list the services, run: skein -H ${formatSshUrl(takeover.manager.host.address)} service ls`,
    );
    return 0;
  },
});

export const back = command({
  usage: `takeover back ${hostArguments}`,
  summary: "Return the services to Docker Swarm",
  about:
    "Stop all services in Skein, and start the original services in Docker Swarm on the nodes that have their data. Any changes made in Skein are listed, " +
    "but not copied. If the command is interrupted, run it again.",
  examples: [
    ["skein takeover back root@203.0.113.1", "Return to Swarm"],
    ["skein takeover back --timeout 20m admin@m1", "Wait longer for slow services"],
  ],
  flags: { ...loginFlags, ...timeoutFlags },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const takeover = await runWithAdvice(context, values, names, async (takeover) => {
      await runWithLock(takeover, "back", async () => {
        await removeSecretReader(takeover);
        if (takeover.state.phase !== "swarm") await returnToSwarm(takeover);
      });
    });
    if (!takeover.hasState) throw new CliError(describePhase("swarm", names));
    await reportResult(takeover, "Swarm");
    context.terminal.printLine("Skein stays installed, and its services are stopped.");
    return 0;
  },
});

export const finish = command({
  usage: `takeover finish ${hostArguments}`,
  summary: "Remove Docker Swarm after a takeover",
  about:
    "Save Swarm's state on the manager, and make every Docker Engine leave the Swarm. No task is restarted. Afterwards, `skein takeover back` is no longer possible.",
  examples: [
    ["skein takeover finish root@203.0.113.1", "Remove the Swarm"],
    ["skein takeover finish --password-stdin admin@m1", "Read the sudo password from stdin"],
  ],
  flags: {
    ...loginFlags,
    "dry-run": boolFlag("Run the checks and list the nodes, without removing Swarm"),
    yes: yesFlag,
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const takeover = await connect(context, values, names);
    const hostnames = takeover.members.map(({ hostname }) => hostname).join(", ");
    const summary = `Finishing removes Docker Swarm from ${hostnames}. Afterwards, \`skein takeover back\` is no longer possible.`;
    if (!isSwarmRemoved(takeover.state)) {
      await requireFinishable(takeover, names);
      await checkFinish(takeover);
    }
    if (values["dry-run"] === true) {
      context.terminal.printLine(isSwarmRemoved(takeover.state) ? describePhase(takeover.state.phase, names) : summary);
      return 0;
    }
    if (!isSwarmRemoved(takeover.state)) {
      await confirmDataLoss(context, { yes: values.yes, summary });
      // Hold the lock only while recording that the takeover is being finished. The lock cannot be held longer, because
      // it is stored in Docker Swarm, which the later steps remove.
      await runWithLock(takeover, "finish", async () => {
        await requireFinishable(takeover, names); // Another command may have run during the prompt.
        const nodes = takeover.members.map(({ id, host }) => [id, { ssh: host.name, isActive: false }]);
        await takeover.save({ phase: "finishing", nodes: Object.fromEntries(nodes) });
      });
    }
    if (takeover.state.phase === "finishing")
      await runWithErrorHint(
        () => describePhase("finishing", names),
        () => runSteps(takeover, getFinishSteps(takeover)),
      );
    context.terminal.printLine(
      `The takeover is finished. Swarm's state, including its secrets, is in ${archivePath} on ${takeover.manager.hostname}.`,
    );
    return 0;
  },
});

async function requireFinishable(takeover: Takeover, names: readonly string[]): Promise<void> {
  if (takeover.state.phase !== "skein") throw new CliError(describePhase(takeover.state.phase, names));
  const container = await findContainer(takeover, (side) => side === "Swarm");
  if (container !== undefined)
    throw new CliError(
      `${container}. Finishing the takeover would remove that container. Move that service to Skein, and remove it from Swarm`,
    );
}

type Phase = TakeoverState["phase"];

function describePhase(phase: Phase, names: readonly string[]): string {
  const status = {
    swarm: "The services are running in Swarm.",
    starting: "The switch to Skein is incomplete, and services may be down.",
    returning: "The return to Swarm is incomplete, and services may be down.",
    skein: "The services are running in Skein.",
    finishing: "Swarm is being removed.",
    finished: "The takeover is finished, and Swarm has been removed.",
  }[phase];
  return `${status} ${describeNextCommands(phase, names)}`.trimEnd();
}

function describeNextCommands(phase: Phase, names: readonly string[]): string {
  const [start, back, finish] = ["start", "back", "finish"].map(
    (name) => `\`skein takeover ${name} ${names.join(" ")}\``,
  );
  return {
    swarm: `Run ${start} with your options to move them to Skein.`,
    starting: `Run ${start} to continue, or ${back} to return to Swarm.`,
    returning: `Run ${back} to continue, or ${start} to move the services to Skein.`,
    skein: `Run ${back} to return to Swarm, or ${finish} to remove Swarm.`,
    finishing: `Run ${finish} to complete the removal.`,
    finished: "",
  }[phase];
}

/** Connects and runs `work`. After an error or Ctrl-C, reports where the services are, and how to continue. */
async function runWithAdvice(
  context: Context,
  values: ConnectFlags,
  names: readonly string[],
  work: (takeover: Connection) => Promise<void>,
): Promise<Connection> {
  let getPhase: (() => Phase) | undefined;
  const getAdvice = (): string =>
    getPhase === undefined
      ? "If this manager is down, start it, or specify another Swarm manager as the first argument."
      : describePhase(getPhase(), names);
  // Print at once, because the process exits shortly after Ctrl-C, even if a remote command is still running.
  const onInterrupt = (): void =>
    context.terminal.warn(`\nInterrupted. ${getPhase === undefined ? "Nothing was changed." : getAdvice()}\n`);
  context.signal.addEventListener("abort", onInterrupt);
  try {
    return await runWithErrorHint(getAdvice, async () => {
      const takeover = await connect(context, values, names, (phase) => {
        getPhase = () => phase;
      });
      getPhase = () => takeover.state.phase;
      await work(takeover).catch(async (error: unknown) => {
        // A removed Swarm does not respond, which is no reason to recover it.
        if (isSwarmRemoved(takeover.state)) throw error;
        throw new CliError(await describeFailure(takeover.swarm, error));
      });
      return takeover;
    });
  } finally {
    context.signal.removeEventListener("abort", onInterrupt);
  }
}

function isSwarmRemoved({ phase }: TakeoverState): boolean {
  return phase === "finishing" || phase === "finished";
}

interface Connection extends Takeover {
  state: TakeoverState;
  /** False until `takeover start` has saved the takeover state on the manager. */
  hasState: boolean;
  confirmLock: () => Promise<void>;
}

interface ConnectFlags {
  readonly "password-stdin": boolean | undefined;
  readonly timeout?: number | undefined;
  readonly monitor?: number | undefined;
}

async function connect(
  context: Context,
  values: ConnectFlags,
  [first = "", ...others]: readonly string[],
  onPhaseRead: (phase: Phase) => void = () => undefined,
): Promise<Connection> {
  const createHost = createHostFactory(context, { passwordStdin: values["password-stdin"] });
  const host = createHost(parseSshAddress(first));
  const otherHosts = others.map(parseSshAddress).map(createHost);
  const session = createSession(context);
  const manager = await identifyMember(host);
  const local = await readState(host, undefined).catch(getCliMessage);
  // While the Swarm is being removed, it may have no quorum, and only the file can be read.
  const stored =
    typeof local === "object" && isSwarmRemoved(local)
      ? local
      : await readState(host, manager.isManager ? manager.engine : undefined).catch((error: unknown) => {
          throw error instanceof ApiError ? new CliError(`${error.message}\n${lostManagerAdvice}`) : error;
        });
  if (stored === undefined && manager.isManager) await rejectUnrecordedTakeover(manager.engine);
  onPhaseRead(stored?.phase ?? "swarm");
  const listRemainingMembers = async ({ nodes, phase }: TakeoverState): Promise<readonly [Member, ...Member[]]> => {
    const addresses = phase === "finished" ? [] : Object.values(nodes).map(({ ssh }) => ssh);
    const hosts = addresses.map(parseSshAddress).map(createHost);
    const all = await Promise.all(hosts.map((other) => identifyMember(other).catch(getCliMessage)));
    for (const failure of all.filter((member) => typeof member === "string"))
      session.log(`Warning: ${failure}. When that host is back, run \`docker swarm leave --force\` on it`);
    const reached = all.filter((member) => typeof member !== "string");
    return [manager, ...reached.filter(({ id }) => id !== manager.id && Object.hasOwn(nodes, id))];
  };
  const members = await (stored !== undefined && isSwarmRemoved(stored)
    ? listRemainingMembers(stored)
    : connectMembers(manager, otherHosts, stored, createHost));
  const takeover: Connection = {
    session,
    members,
    manager: members[0],
    swarm: createEngineApi(host),
    skein: createNodeApi(host),
    timeoutMs: values.timeout === undefined ? 300_000 : values.timeout / 1e6,
    monitorMs: values.monitor === undefined ? defaultMonitorMs : values.monitor / 1e6,
    state: stored ?? { phase: "swarm", nodes: {}, services: [], ids: {} },
    hasState: stored !== undefined,
    confirmLock: async () => undefined,
    save: async (change) => {
      takeover.state = await writeState(host, takeover.swarm, { ...takeover.state, ...change });
    },
  };
  return takeover;
}

/**
 * Runs `work` under the takeover lock. If `takeover start` and `takeover back` ran concurrently, a service could run in
 * both clusters.
 */
async function runWithLock(takeover: Connection, name: string, work: () => Promise<void>): Promise<void> {
  const rejectRemovedSwarm = (): void => {
    if (isSwarmRemoved(takeover.state)) throw new CliError(`\`skein takeover ${name}\` is no longer possible`);
  };
  rejectRemovedSwarm();
  await withLock(takeover.session, takeover.swarm, `takeover ${name}`, async (lock) => {
    takeover.state = (await readState(takeover.manager.host, takeover.swarm)) ?? takeover.state;
    if (name !== "finish") rejectRemovedSwarm();
    takeover.confirmLock = () => lock.confirm();
    await work();
  });
  takeover.confirmLock = async () => undefined;
}

/** Prints the plan, and throws if it has problems. */
async function inspect(context: Context, takeover: Connection, values: FlagValues<typeof planFlags>) {
  const packages = selectPackageSource(context, takeover.session, values);
  const [snapshot, { machines, problems }] = await Promise.all([
    readSwarmSnapshot(takeover),
    inspectHosts(takeover.members.map(({ host }) => host)),
  ]);
  const plan = createPlan(snapshot, { discardsAnonymousVolumes: values["discard-anonymous-volumes"] === true });
  context.terminal.print(formatPlan(snapshot, plan));
  const neededPorts = [`${ports.cluster}/tcp`, `${ports.dataPath}/udp`];
  const hostProblems = machines.flatMap((machine) => {
    const { host, facts } = machine;
    if (facts.nodeId === "")
      return checkNewNode({ ...machine, facts: { ...facts, isInDockerSwarm: false } }, neededPorts);
    if (takeover.hasState) return [];
    return `${host.name}: the host is already a Skein node. If it runs no services that you need, run \`skein swarm leave --force\` on the host`;
  });
  const allProblems = [...plan.problems, ...problems, ...hostProblems];
  const catalog = await resolvePackages(packages, { machines }, allProblems);
  throwIfProblems([...allProblems, ...machines.flatMap((machine) => checkInstallation(machine, catalog))]);
  return { catalog, snapshot, machines, plan };
}

async function getPreparationSteps(
  context: Context,
  takeover: Connection,
  values: FlagValues<typeof planFlags> & Readonly<Record<"with-registry-auth" | "yes", boolean | undefined>>,
): Promise<readonly Step[]> {
  const { catalog, snapshot, machines, plan } = await inspect(context, takeover, values);
  if (values["discard-anonymous-volumes"] === true)
    await confirmDataLoss(context, { yes: values.yes, summary: "The data in anonymous volumes will be lost." });
  const encrypt =
    snapshot.nodes.some(({ Status }) => isPublicAddress(Status.Addr)) ||
    snapshot.networks.some(({ Options }) => Object.hasOwn(Options ?? {}, "encrypted"));
  const create: ServiceCreator = async (spec) => {
    const { Image } = spec.TaskTemplate.ContainerSpec;
    const registryAuth = values["with-registry-auth"]
      ? await getRegistryAuthHeader(Image, context.environment)
      : undefined;
    return await createEngineApi(takeover.manager.host, { socket: skeinSocket, registryAuth }).post(
      "/services/create",
      spec,
    );
  };
  const nodes = takeover.members.map(({ id, host }) => {
    const isActive = snapshot.nodes.some(({ ID, Spec }) => ID === id && Spec.Availability === "active");
    return [id, { ssh: host.name, isActive }] as const;
  });
  return [
    {
      title: "Installing Skein",
      run: async () => {
        await takeover.save({ nodes: Object.fromEntries(nodes) });
        await runForAllItems(machines, (machine) => installSkein(machine, catalog, { encrypt }, takeover.session.log));
      },
    },
    { title: "Creating the Skein cluster", run: () => createCluster(takeover, snapshot) },
    {
      title: "Copying networks, secrets, configs and services",
      run: () => importObjects(takeover, snapshot, plan, create),
    },
    {
      title: "Checking the network and locating volume data",
      run: async () => {
        await checkNetwork(takeover);
        await saveSwarmState(takeover, plan, values["discard-anonymous-volumes"] === true);
      },
    },
  ];
}
