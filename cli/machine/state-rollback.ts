import type { Node } from "../../model/api/responses.ts";
import type { RollbackPlan } from "../../model/api/rollback-plan.ts";
import { isOlderMinor } from "../../model/shared/supported-versions.ts";
import { throwIfProblems } from "./checks.ts";
import { isVoter } from "./cluster.ts";
import { type Machine, readStatus } from "./facts.ts";
import { runJob } from "./install.ts";
import type { MaintenanceContext } from "./members.ts";
import { createNodeApi } from "./node-api.ts";
import { scripts } from "./scripts.ts";
import { getCliMessage, runForAllItems, runWithErrorHint, waitUntil } from "./session.ts";
import { getTargetBuild, getTargetVersion, type UpgradeTarget } from "./upgrade-plan.ts";

/*
 * The previous version cannot read this version's cluster state, so all upgraded managers stop together, and return to
 * the state that they have kept. They kept it at different times. Only a bare quorum therefore restores it, including the
 * manager with the newest log, which must then win the election. The other managers rejoin with an empty log.
 */

/** The first version that writes the current format. */
const formatVersion = "0.5";

export interface StateRollback extends MaintenanceContext {
  readonly target: UpgradeTarget;
  /** The hosts that the command can reach. */
  readonly machines: readonly Machine[];
  /** Undefined if the cluster has no leader. */
  readonly nodes: readonly Node[] | undefined;
  readonly unlockKey: string;
  /** Throws unless the user accepts the losses that were printed. */
  readonly confirm: () => Promise<void>;
  /** Runs before the first manager stops. */
  readonly prepare: (managers: readonly Machine[]) => Promise<void>;
}

export function needsStateRollback(machine: Machine, target: UpgradeTarget): boolean {
  const version = getTargetVersion(machine, target);
  return machine.facts.stateFormat > 0 && version !== "" && isOlderMinor(version, formatVersion);
}

export async function rollBackState(request: StateRollback): Promise<void> {
  const { session, target, machines } = request;
  const managers = machines.filter(({ facts }) => facts.stateFormat > 0);
  throwIfProblems(
    managers.flatMap((machine) =>
      needsStateRollback(machine, target)
        ? []
        : `${machine.facts.hostname}: the host has no package of the previous version. Replace --rollback with --version or --package`,
    ),
  );
  // A manager deletes its recorded step when it starts, so these managers are as an interrupted rollback left them.
  const isResumed = managers.every(({ facts }) => facts.rollbackStep !== "");
  const steps = isResumed ? undefined : await planAndConfirm(request, managers);
  if (request.isDryRun) return;
  const addresses = managers.map(({ host }) => host.name);
  if (!isResumed)
    await runForAllItems(managers, ({ host }) => host.run(scripts.recordRollback, addresses, { isRepeatable: true }));
  await runWithErrorHint(
    () =>
      `The rollback has stopped, and the managers may be down. Run the same command again. If your context does not use SSH, add ${addresses[0]}.`,
    async () => {
      session.log("Stopping the upgraded managers. The containers keep running");
      await runForAllItems([...(steps ?? [])], ([{ host }, step]) => runJob(host, scripts.stopForRollback, [step]));
      await runForAllItems(managers, async (machine) => {
        session.log(`${machine.facts.hostname}: installing Skein ${getTargetVersion(machine, target)}`);
        await runJob(machine.host, scripts.rollBackManager, [getTargetBuild(machine, target)]);
      });
      await runForAllItems(managers, (machine) => waitForLeader(request, machine));
    },
  );
}

type Steps = ReadonlyMap<Machine, "restore" | "rejoin">;

async function planAndConfirm(request: StateRollback, managers: readonly Machine[]): Promise<Steps> {
  const { session, isDryRun } = request;
  if (!isDryRun)
    await runForAllItems(
      managers.filter(({ facts }) => facts.rollbackStep !== ""),
      async (machine) => {
        await machine.host.run(scripts.startDaemons, [], { isRepeatable: true });
        await waitUntil(session, `skeind on ${machine.facts.hostname}`, request.timeoutMs, () =>
          readStatus(machine.host).then(() => undefined),
        );
      },
    );
  const first = await plan(request, managers);
  if (first.keptAt === undefined)
    session.log("No upgraded manager has been the leader, so the rollback loses no changes");
  else {
    session.log(`The cluster returns to its state of ${first.keptAt}.`);
    session.log(first.losses.length === 0 ? "No object has changed since then." : "These changes are lost:");
    for (const loss of first.losses) session.log(`  ${loss}`);
    if (!isDryRun) await request.confirm();
  }
  if (isDryRun) return first.steps;
  await request.prepare(managers);
  // The prompt and the uploads take time, in which a replica may have failed over.
  const last = await plan(request, managers);
  throwIfProblems(
    last.losses
      .filter((loss) => !first.losses.includes(loss))
      .map((loss) => `the cluster has changed in the meantime (${loss}). Run the command again`),
  );
  return last.steps;
}

async function plan(
  request: StateRollback,
  managers: readonly Machine[],
): Promise<{ readonly steps: Steps; readonly losses: readonly string[]; readonly keptAt?: string }> {
  const results = await Promise.all(
    managers.map(async (machine) => ({ machine, found: await readPlan(machine).catch(getCliMessage) })),
  );
  const plans = results
    .flatMap(({ machine, found }) => (typeof found === "string" ? [] : { machine, ...found }))
    .sort((left, right) => right.Term - left.Term || right.Index - left.Index);
  const [newest] = plans;
  const isMigrated = managers.some(({ facts }) => facts.stateFormat > 1) || plans.some(({ IsMigrated }) => IsMigrated);
  const missing = (newest?.UpgradedManagers ?? []).filter(
    ({ ID }) => !request.machines.some(({ facts }) => facts.nodeId === ID),
  );
  throwIfProblems([
    ...missing.map(
      ({ Hostname }) =>
        `${Hostname}: the rollback needs every upgraded manager. Pass its SSH address, or remove it with \`skein machine rm --force\` if it has failed permanently`,
    ),
    ...(isMigrated && newest === undefined
      ? results.map(
          ({ machine, found }) =>
            `${machine.facts.hostname}: failed to compare the cluster with its earlier state: ${found as string}`,
        )
      : []),
  ]);

  const voters = newest?.Voters ?? request.nodes?.filter(isVoter).length;
  const untouched = request.machines.filter(
    ({ facts, status }) => facts.stateFormat === 0 && status?.Node.Role === "manager",
  );
  const candidates = [...new Set([...plans.map(({ machine }) => machine), ...managers])].filter(
    ({ facts }) => facts.hasKeptState,
  );
  // With two managers, either both are needed or one has no vote. Without a count, no manager can be spared.
  const count =
    voters === undefined || voters <= 2
      ? candidates.length
      : Math.max(0, Math.floor(voters / 2) + 1 - untouched.length);
  const restored = candidates.slice(0, count);
  if (restored.length + untouched.length <= (voters ?? 1) / 2)
    throwIfProblems([
      "too few managers have their state from before the upgrade, which they keep for 14 days. Restore the cluster backup from before the upgrade instead",
    ]);
  const steps: Steps = new Map(managers.map((machine) => [machine, restored.includes(machine) ? "restore" : "rejoin"]));
  if (!isMigrated || newest === undefined) return { steps, losses: [] };

  const lastIndex = Math.max(...plans.map(({ CurrentIndex }) => CurrentIndex));
  let current: RollbackPlan = newest;
  await waitUntil(request.session, `${newest.machine.facts.hostname} to catch up`, request.timeoutMs, async () => {
    if (current.CurrentIndex < lastIndex) current = await readPlan(newest.machine);
    return current.CurrentIndex < lastIndex ? "its Raft log is behind" : undefined;
  });
  throwIfProblems(current.Obstacles);
  return { steps, losses: current.Losses, keptAt: current.KeptAt };
}

function readPlan({ host }: Machine): Promise<RollbackPlan> {
  return createNodeApi(host).get("/skein/v1/upgrade/rollback");
}

function waitForLeader({ session, timeoutMs, unlockKey }: StateRollback, { host, facts }: Machine): Promise<void> {
  return waitUntil(session, `skeind on ${facts.hostname}`, timeoutMs, async () => {
    const { Node, Cluster, ClusterError } = await readStatus(host);
    if (Node.State === "locked" && unlockKey === "")
      return "the manager is locked. Run `skein swarm unlock` on the host";
    if (Node.State === "locked") await createNodeApi(host).post("/swarm/unlock", { UnlockKey: unlockKey });
    return Cluster === undefined ? (ClusterError ?? `its state is ${Node.State}`) : undefined;
  });
}
