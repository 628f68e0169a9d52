import { type Instant, never } from "../../../base/clock.ts";
import { deployer, StackClient, type StackFile } from "../../../manager/features/stacks/test/client.ts";
import type { State } from "../../../manager/store/state.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { getRequestedService, isReplica, listActiveSpecs } from "../../../model/release/hold.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { StackActionKind } from "../../../model/stack/action.ts";
import type { StackDeployResponse } from "../../../model/stack/api.ts";
import { findUnfinishedRevision, getPlanId, type StackRevision } from "../../../model/stack/stack.ts";
import { isLive, isRunning, type Task } from "../../../model/task/task.ts";
import { assertInvariant } from "../invariant.ts";
import { ClusterSimulation, type SimulationOptions } from "../simulation.ts";
import { TakeoverSimulation } from "./takeover.ts";

/** The acceptable images and secrets by service name. They come from the users' requests, never from the stored plans. */
type Expectation = ReadonlyMap<string, readonly string[]>;

/** Runs a history with stack deploys, and returns the violated invariant, if any. */
export async function findStackViolation(
  lines: readonly string[],
  options: SimulationOptions,
): Promise<string | undefined> {
  const simulation = new StackSimulation(options);
  try {
    for (const line of lines) await simulation.take(line);
    await simulation.finish();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.stack : String(error);
  } finally {
    simulation.cluster.stop();
  }
}

/** Adds stack deploys and their invariants to the simulation of a cluster with storage. */
class StackSimulation {
  readonly cluster: ClusterSimulation;
  readonly #reached: Set<string>;
  readonly #expected = new Map<number, Expectation>();
  /** The task that has run the release command of each service and version. */
  readonly #releases = new Map<string, string>();
  /** The revisions that have succeeded, including those that the history has dropped. */
  readonly #successes = new Set<number>();
  /** The latest revision that has replaced the database's task. */
  #changedData = 0;
  #takeover: TakeoverSimulation | undefined;

  constructor({ reached = new Set(), ...options }: SimulationOptions) {
    this.#reached = reached;
    this.cluster = new ClusterSimulation({
      ...options,
      hasStorage: true,
      compare: (changes) => this.#checkEntry(changes),
    });
  }

  get #state(): State {
    return this.cluster.world.state;
  }

  async take(line: string): Promise<void> {
    const [subject, user = "", verb, version = "", ...flags] = line.split(" ");
    if (subject === "compose") {
      this.#takeover ??= new TakeoverSimulation(this.cluster, this.#reached);
      return this.#takeover.take(user);
    }
    if (subject !== "stack") return await this.cluster.take(line);
    const client = new StackClient(this.cluster.world, user === "ci" ? deployer : undefined);
    if (verb === "stop" || verb === "start" || verb === "restart") return this.#act(verb, user);
    if (verb === "rollback") {
      await this.#request(async (DryRun) => {
        // The secret of a revision that has not succeeded may go back.
        const isSettled = this.#state.stack("shop")?.revisions.at(-1)?.state === "succeeded";
        const usesData = this.#isDatabaseRunning();
        const response = await client.rollBack({ DryRun, ...(version !== "" && { To: Number(version) }) });
        const loss = response.Confirmations?.find((text) => isSettled || !text.includes("replaces secret"));
        assertInvariant(loss === undefined || !usesData, `the rollback has a loss: ${loss}`);
        if (response.KeptDetails !== undefined) this.#reached.add("rollback with kept settings");
        return response;
      });
      return;
    }
    const file = createFile(user, version, flags);
    const options = {
      ...this.#takeover?.prepareDeploy(client),
      Atomic: flags.includes("atomic"),
      Prune: flags.includes("prune"),
      Secrets: [client.toFile("shop_key", version)],
    };
    const number = await this.#request(async (DryRun) => {
      const response = await client.deploy(file, { ...options, DryRun });
      const { Revision, Changes } = response;
      if (Revision === undefined) return response;
      if (Changes.some(({ Name, Effect }) => Name === "shop_db" && Effect === "restart")) this.#changedData = Revision;
      return response;
    });
    const names = Object.keys(file).flatMap((key) => (key === "db" ? [] : [`shop_${key}`]));
    if (number !== undefined)
      this.#expected.set(number, new Map(names.map((name) => [name, [`app:${version} ${version}`]])));
  }

  #act(action: StackActionKind, user: string): void {
    const command = { kind: "startStackAction", id: "shop", action, timeoutMs: 0, isAtOnce: false } as const;
    this.cluster.world.turn([{ ...command, ...(user === "ci" && { by: deployer.name, caller: deployer }) }]);
  }

  /** Checks that the last revision ends, and that the last success can be restored. */
  async finish(): Promise<void> {
    if (this.#takeover !== undefined) await this.cluster.take("heal");
    await this.#settle();
    this.#takeover?.checkConverged();
    this.#act("start", "admin");
    await this.#settle();
    const { state, step = 0, groups = [] } = this.#state.stack("shop")?.action ?? {};
    assertInvariant(
      state !== "running" || step === groups.length || this.#successes.size === 0,
      `the start stays at step ${step}`,
    );
    if (this.#successes.size === 0) return;
    const To = Math.max(...this.#successes);
    const { Unchanged } = await new StackClient(this.cluster.world).rollBack({ To });
    const last = await this.#settle();
    assertInvariant(Unchanged || last?.state === "succeeded", `the last success was not restored: ${last?.error}`);
    // The rollback has its own expectation, because it may keep a newer secret.
    this.#checkRunning(Unchanged || last === undefined ? To : last.number);
  }

  #isDatabaseRunning(): boolean {
    const db = this.#state.serviceByName("shop_db");
    const tasks = db === undefined ? [] : this.#state.tasksOfService(db.id);
    return tasks.some((task) => isRunning(task) && task.specVersion === db?.specVersion && task.restart === undefined);
  }

  async #settle(): Promise<StackRevision | undefined> {
    await this.cluster.converge();
    // After a crash loop, a task is monitored for up to two minutes. `converge` does not wait for the controller's timer.
    const number = findUnfinishedRevision(this.#state.stack("shop"))?.number;
    const services = number === undefined ? [] : (await new StackClient(this.cluster.world).inspect(number)).Services;
    if (services.some(({ State }) => State === "monitoring")) {
      await this.cluster.take("wait 120000");
      await this.cluster.converge();
    }
    const last = this.#state.stack("shop")?.revisions.at(-1);
    assertInvariant(
      last?.state !== "deploying",
      `revision ${last?.number} stays at step ${last?.step} in an idle cluster`,
    );
    return last;
  }

  async #request(send: (isDryRun: boolean) => Promise<StackDeployResponse>): Promise<number | undefined> {
    // Let the planner and the controllers finish their due work, so that any further entry is the request's.
    await this.cluster.take("wait 0");
    const { index } = this.#state;
    const trySend = (isDryRun: boolean): Promise<StackDeployResponse | SkeinError> =>
      send(isDryRun).catch((error: unknown) => (error instanceof SkeinError ? error : Promise.reject(error)));
    const predicted = await trySend(true);
    assertInvariant(this.#state.index === index, "a dry run changed the state");
    const result = await trySend(false);
    assertInvariant(String(predicted) === String(result), `the dry run returned ${predicted} instead of ${result}`);
    if (!(result instanceof SkeinError)) return result.Revision;
    this.#reached.add(`status ${result.http}`);
    assertInvariant(this.#state.index === index, "a rejected request changed the state");
    return undefined;
  }

  /** Runs before the entry is applied. */
  #checkEntry(changes: readonly Change[]): void {
    for (const { table, row } of changes) {
      if (table === "task" && row?.role.kind === "release" && row.desiredState === "complete") this.#checkRelease(row);
      if (table !== "stack") continue;
      if (row === undefined || row.revisions.length === 0) this.#successes.clear();
      this.#takeover?.track(row);
      if (row?.action !== undefined) this.#reached.add(`${row.action.kind} ${row.action.state}`);
      const revisions = row?.revisions ?? [];
      assertInvariant(revisions.length <= 10, "the history is not bounded");
      assertInvariant(
        revisions.slice(0, -1).every(({ finishedAt }) => finishedAt !== undefined),
        "two revisions are in progress",
      );
      for (const revision of revisions) this.#track(revision);
      this.#checkAutomaticRollback(revisions, changes);
      if (revisions.at(-1)?.by === deployer.name) this.#checkDeployerStep(changes);
    }
  }

  #track({ number, kind, state, rollbackTo = 0, rolledBackBy }: StackRevision): void {
    this.#reached.add(`${kind} ${state}`);
    if (rolledBackBy !== undefined) this.#reached.add("atomic rollback");
    const restored = this.#expected.get(rollbackTo);
    // A rollback returns the image, and may keep a newer secret.
    if (restored !== undefined)
      this.#expected.set(
        number,
        new Map([...restored].map(([name, all]) => [name, all.map((each) => `${each.split(" ")[0]} `)])),
      );
    if (state !== "succeeded") this.#successes.delete(number);
    else if (!this.#successes.has(number)) {
      if (kind === "import") this.#expectImport(number);
      else this.#checkRunning(number);
      this.#successes.add(number);
    }
  }

  /** An import gives each remaining service either a version that has succeeded, or its current version. */
  #expectImport(number: number): void {
    const successes = [...this.#successes].map((each) => this.#expected.get(each));
    // A rollback that was still in progress was going to remove the services that its target lacks.
    const isAfterRollback = this.#state.stack("shop")?.revisions.at(-1)?.kind === "rollback";
    const wanted = (isAfterRollback ? this.#expected.get(number - 1) : undefined) ?? successes.at(-1);
    const entries = [...this.#listVersions()]
      .filter(([name]) => name !== "shop_db" && wanted?.has(name) === true && successes.at(-1)?.has(name) === true)
      .map(([name, versions]) => [name, [...versions, ...successes.flatMap((each) => each?.get(name) ?? [])]] as const);
    this.#expected.set(number, new Map(entries));
  }

  /** Includes the previous spec, which the replicas of a held update still run. */
  #listVersions(): Expectation {
    const services = [...this.#state.services()].filter(({ removedAt }) => removedAt === undefined);
    return new Map(
      services.map((service) => [
        service.spec.Name,
        listActiveSpecs(service).map(({ TaskTemplate }) => this.#getVersion(TaskTemplate)),
      ]),
    );
  }

  #getVersion({ ContainerSpec: { Image, Secrets = [] } }: TaskSpec): string {
    return `${Image} ${atob(this.#state.get("secret", Secrets[0]?.SecretID ?? "")?.spec.Data ?? "")}`;
  }

  #checkRunning(number: number): void {
    assertInvariant(this.#expected.has(number), `revision ${number} was never requested`);
    for (const [name, versions] of this.#expected.get(number) ?? []) {
      const service = this.#state.serviceByName(name);
      if (service !== undefined && isStopped(service.spec)) continue;
      const isCounted = (service?.startedAt ?? 0) >= this.#getVerificationEnd(number) ? isLive : isRunning;
      const tasks = service ? this.#state.tasksOfService(service.id).filter(isCounted).filter(isReplica) : [];
      assertInvariant(
        tasks.length > 0 &&
          tasks.every(({ spec }) =>
            versions.some((each) => `${this.#getVersion(spec)} `.startsWith(`${each.trim()} `)),
          ),
        `revision ${number} has succeeded, but ${name} does not run ${versions.join(" or ")}`,
      );
    }
  }

  /** A revision that only waits for pruned services has been verified, and a user may since have restarted the others. */
  #getVerificationEnd(number: number): Instant {
    const revision = findUnfinishedRevision(this.#state.stack("shop"));
    const steps = this.#state.stackPlan(getPlanId("shop", number))?.steps.slice(0, revision?.step) ?? [];
    return revision?.number === number && steps.some(({ kind }) => kind === "verify") ? revision.stepAt : never;
  }

  /** A rollback's specs are stored in the entry that starts it, so that entry shows what the rollback is going to restart. */
  #checkAutomaticRollback(revisions: readonly StackRevision[], changes: readonly Change[]): void {
    const [failed, rollback] = [revisions.at(-2), revisions.at(-1)];
    const db = this.#state.serviceByName("shop_db");
    const planId = getPlanId("shop", rollback?.number ?? 0);
    if (db === undefined || failed?.rolledBackBy === undefined || this.#state.stackPlan(planId) !== undefined) return;
    const describe = ({ ContainerSpec: { Image, Mounts = [] } }: TaskSpec): string =>
      `${Image} on ${Mounts[0]?.Source}`;
    const version = describe(getRequestedService(db).spec.TaskTemplate);
    const isHealthy = this.#state
      .tasksOfService(db.id)
      .some((task) => isRunning(task) && describe(task.spec) === version);
    if (!isHealthy || failed.failure?.Service === "shop_db") return;
    const plan = changes.flatMap(({ table, id, row }) => (table === "stackPlan" && id === planId ? (row ?? []) : []));
    const specId = plan[0]?.services.find(({ name }) => name === "shop_db")?.specId;
    const added = changes.flatMap(({ table, id, row }) => (table === "stackSpec" && id === specId ? (row ?? []) : []));
    const restored = (added[0] ?? this.#state.stackSpec(specId ?? ""))?.spec.TaskTemplate;
    if (failed.number === this.#changedData) this.#reached.add("atomic rollback after a change of the database");
    assertInvariant(
      restored === undefined || describe(restored) === version,
      `an automatic rollback restarts the healthy ${version} as ${restored && describe(restored)}`,
    );
  }

  #checkRelease({ id, serviceName, spec }: Task): void {
    const key = `${serviceName} for ${spec.ContainerSpec.Image}`;
    assertInvariant((this.#releases.get(key) ?? id) === id, `the release command of ${key} ran twice`);
    this.#releases.set(key, id);
  }

  #checkDeployerStep(changes: readonly Change[]): void {
    for (const { table, id, row } of changes) {
      if (table !== "service" || row === undefined) continue;
      const before = this.#state.get(table, id);
      const { Image, Mounts = [] } = getRequestedService(row).spec.TaskTemplate.ContainerSpec;
      const isSame =
        before !== undefined && getRequestedService(before).spec.TaskTemplate.ContainerSpec.Image === Image;
      assertInvariant(
        isSame || Mounts.every(({ Type }) => Type !== "bind"),
        `the deployer gave ${row.spec.Name} a host mount`,
      );
    }
  }
}

function createFile(user: string, version: string, flags: readonly string[]): StackFile {
  const when = (flag: string, option: string): string => (flags.includes(flag) ? option : "");
  const app = `image=app:${version} secret=shop_key env=AUTHOR=${user} ${when("revert", "onfail=rollback")}`;
  const release = `skein.release.command=${when("broken", "false") || "migrate"}`;
  return {
    db: `image=db:${Math.floor(Number(version) / 3)} volume=shop_data${when("volume", "2")}:/data`,
    web: `${app} after=db replicas=2 ${release} ${when("canary", "skein.canary=1")}`,
    worker: `${app} ${when("bind", "bind")} ${when("invalid", "network=missing")}`,
    ...(flags.includes("extra") && { extra: `${app} global ${when("seed", "skein.release.command=seed")}` }),
  };
}
