import { StackClient } from "../../../manager/features/stacks/test/client.ts";
import type { State } from "../../../manager/store/state.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { StackDeployRequest } from "../../../model/stack/api.ts";
import { assertInvariant } from "../invariant.ts";
import { ClusterSimulation, type SimulationOptions } from "../simulation.ts";

const pipeline: Caller = { name: "pr", role: "deploy", stacks: ["shop--*"] };
/** An ordinary stack has the form of a preview's name. */
const permanentStacks = ["shop", "shop--old"];
const mistakes: Readonly<Record<string, string>> = {
  volume: "volume=shop_data:/production",
  secret: "secret=shop_key",
  network: "network=shop_default",
  port: "port=8080:80",
  bind: "bind",
};

/** Runs a history with previews, and returns the violated invariant, if any. */
export async function findPreviewViolation(
  lines: readonly string[],
  options: SimulationOptions,
): Promise<string | undefined> {
  const simulation = new PreviewSimulation(options);
  try {
    await simulation.setUp();
    for (const line of lines) await simulation.take(line);
    await simulation.finish();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.stack : String(error);
  } finally {
    simulation.cluster.stop();
  }
}

/** The simulated disks check that no volume is deleted, except for those of the stacks in `disposableStacks`. */
class PreviewSimulation {
  readonly cluster: ClusterSimulation;
  readonly #reached: Set<string>;
  /** The earliest time at which each preview may be removed. It comes from the users' requests. */
  readonly #deadlines = new Map<string, number>();
  #production = "";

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

  async setUp(): Promise<void> {
    for (const line of ["join w1", "join w2", "work"]) await this.cluster.take(line);
    for (const stack of permanentStacks)
      await this.#deploy(new StackClient(this.cluster.world, undefined, stack), stack, "0", "");
    await this.cluster.converge();
    this.#production = this.#describeProduction();
  }

  async take(line: string): Promise<void> {
    const [subject, user, verb, name, version = "", lifetime = "", mistake = ""] = line.split(" ");
    if (subject !== "preview") return await this.cluster.take(line);
    const { world } = this.cluster;
    const [stack, caller] = [`shop--${name}`, user === "pr" ? pipeline : undefined];
    if (verb === "rm") {
      this.#deadlines.set(stack, 0);
      world.turn([{ kind: "removePreview", id: stack, ...(caller && { caller }) }]);
      return;
    }
    const client = new StackClient(world, caller, stack);
    const Preview = { ExpiresInMs: Number(lifetime) };
    const deadline = world.now + Preview.ExpiresInMs;
    try {
      if (verb === "rollback") return void (await client.rollBack());
      await this.#deploy(client, stack, version, mistake, { Preview });
    } catch (error) {
      if (!(error instanceof SkeinError)) throw error;
      this.#reached.add(`status ${error.http}`);
      return;
    }
    assertInvariant(mistakes[mistake] === undefined, `a preview was deployed with ${mistakes[mistake]}`);
    this.#deadlines.set(stack, deadline);
    this.cluster.disposableStacks.delete(stack);
  }

  /** Checks that every preview expires, and leaves nothing behind. */
  async finish(): Promise<void> {
    await this.cluster.take("heal");
    for (const ms of [2 * 86_400_000, 61_000, 61_000]) {
      await this.cluster.take(`wait ${ms}`);
      await this.cluster.converge();
    }
    assertInvariant(this.#describeProduction() === this.#production, "production has changed");
    for (const table of ["stack", "stackPlan", "stackSpec", "service", "task", "network", "secret", "volume"] as const)
      for (const row of this.#state.all(table))
        assertInvariant(!/shop--(?!old)/.test(JSON.stringify(row)), `${table} ${row.id} of a preview remains`);
  }

  #deploy(client: StackClient, stack: string, version: string, mistake: string, options: StackDeployRequest = {}) {
    const release = `skein.release.command=${mistake === "broken" ? "false" : "migrate"}`;
    const file = {
      db: `volume=${stack}_data:/data ${options.Preview ? "skein.standby=30s skein.backup.to=offsite" : ""}`,
      web: `image=app:${version} secret=${stack}_key after=db ${release} ${mistakes[mistake] ?? ""}`,
    };
    const Services = client.toServices(file).map((each) => ({ ...each, Spec: withVolumeLabels(each.Spec, stack) }));
    return client.deploy(file, {
      Services,
      Secrets: [client.toFile(`${stack}_key`, `${stack} ${version}`)],
      ...options,
    });
  }

  #describeProduction(): string {
    const state = this.#state;
    const specs = [...state.services(), ...state.networks(), ...state.secrets()].map(({ spec }) => spec);
    return JSON.stringify(specs.filter(({ Labels }) => permanentStacks.includes(Labels[stackLabel] ?? "")));
  }

  /** Runs before the entry is applied. */
  #checkEntry(changes: readonly Change[]): void {
    for (const { table, id, row } of changes) {
      assertInvariant(table !== "standby" && table !== "backupSchedule", `a preview has a ${table}`);
      if (table !== "stack" || row?.preview?.removal === undefined || this.#state.stack(id)?.preview?.removal) continue;
      const deadline = this.#deadlines.get(id) ?? Number.POSITIVE_INFINITY;
      assertInvariant(this.cluster.world.now >= deadline, `preview ${id} was removed before its expiry`);
      this.cluster.disposableStacks.add(id);
      this.#reached.add(deadline === 0 ? "removed" : "expired");
      if (
        [...this.#state.volumes()].some(
          (copy) => copy.stack === id && this.#state.node(copy.nodeId)?.status.state === "down",
        )
      )
        this.#reached.add("volume on a down node");
    }
  }
}

/** Adds the label that a compose file gives to its volumes. */
function withVolumeLabels(spec: ServiceSpec, stack: string): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate;
  const Mounts = (ContainerSpec.Mounts ?? []).map((mount) =>
    mount.Type === "volume" ? { ...mount, VolumeOptions: { Labels: { [stackLabel]: stack } } } : mount,
  );
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } };
}
