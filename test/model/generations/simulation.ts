import { assertPresent } from "../../../base/assert.ts";
import { GenerationGuard } from "../../../manager/io/membership/generation-guard.ts";
import { joinCommand, TestLeader } from "../../../manager/plan/scenario/leader.ts";
import type { Change } from "../../../model/cluster/view.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import type { Random } from "../../../raft/test/random.ts";
import { assertInvariant } from "../invariant.ts";
import { getRows, Leader } from "../leader.ts";

/** The first host is the voter, the second has no vote, the third is a worker, and the fourth is a spare. */
const hosts = ["10.9.0.1", "10.9.0.2", "10.9.0.3", "10.9.0.4"] as const;
const toAddress = (host: string): string => `${host}:2377`;

/** A cluster state, with the facts about its origin that the invariants use instead of its generation. */
interface Lineage {
  /** The recoveries that have led to this state, numbered in the order in which they happened. */
  readonly recoveries: readonly number[];
  readonly isDrill: boolean;
}

interface Instance {
  readonly host: string;
  readonly leader: Leader;
  readonly guard: GenerationGuard;
  lineage: Lineage;
}

/**
 * Simulates recoveries of one cluster, while hosts boot and lose their links. The commands and the comparison of
 * generations are real. Every running instance counts as a writer.
 */
export class GenerationSimulation {
  readonly #random: Random;
  readonly #reached: Set<string>;
  /** With wrong clocks, only a recovery's own predecessors are certain to be older. */
  readonly #hasWrongClocks: boolean;
  readonly #instances = new Map<string, Instance>();
  readonly #off = new Set<string>();
  readonly #cut = new Set<string>();
  readonly #backups: (Lineage & { readonly rows: readonly Change[] })[] = [];
  #now = 2_000_000;
  #serial = 10;

  constructor(random: Random, reached: Set<string>) {
    this.#random = random;
    this.#reached = reached;
    this.#hasWrongClocks = random.chance(0.5);
    const world = new TestLeader();
    world.mustRun({ kind: "setManager", nodeId: asId("m1"), manager: { raftId: 1, address: toAddress(hosts[0]) } });
    for (const join of [joinCommand("m2", "manager"), joinCommand("w1", "worker")]) world.mustRun(join);
    const manager = { raftId: 2, address: toAddress(hosts[1]), isNonVoter: true } as const;
    world.mustRun({ kind: "setManager", nodeId: asId("m2"), manager });
    for (const [index, id] of ["m1", "m2", "w1"].entries())
      world.observe({ kind: "nodeStatus", nodeId: asId(id), state: "ready", message: "", address: `${hosts[index]}` });
    const leader = new Leader(getRows(world), this.#now);
    this.#addInstance(hosts[0], { leader, nodeId: asId("m1"), raftId: 1 }, { recoveries: [], isDrill: false });
  }

  async step(): Promise<void> {
    this.#now += 60_000;
    const host = assertPresent(this.#random.pick(hosts), "a host");
    const operations = [
      () => this.#off.add(host),
      () => this.#boot(host),
      () => this.#boot(host),
      () => this.#cut.add(host),
      () => this.#cut.delete(host),
      () => this.#cut.delete(host),
      () => this.#backUp(host),
      () => this.#restore(host),
      () => this.#resume(host),
      () => this.#forceNewCluster(host),
      () => this.#compare(),
    ];
    await this.#random.pick<() => unknown>(operations)?.();
  }

  async heal(): Promise<void> {
    this.#cut.clear();
    for (const host of hosts) await this.#boot(host);
    await this.#compare();
  }

  #addInstance(host: string, own: { leader: Leader; nodeId: NodeId; raftId: number }, lineage: Lineage): void {
    const { leader, nodeId, raftId } = own;
    const guard = new GenerationGuard({
      nodeId,
      raftId,
      clusterId: assertPresent(leader.state.cluster(), "the cluster").id,
      address: toAddress(host),
      clock: { now: () => this.#now, monotonic: () => this.#now },
      view: () => leader.state,
      leaderAddress: () => toAddress(host),
      exchange: async (address, claim) => {
        const other = this.#findInstance(address);
        if (other === undefined || !this.#canReach(host, other.host)) throw new Error("no response");
        other.guard.receive(claim);
        return other.guard.claim;
      },
      onReplaced: (address) => this.#stepDown(host, address),
    });
    this.#instances.set(host, { host, leader, guard, lineage });
  }

  #findInstance(address: string): Instance | undefined {
    return [...this.#instances.values()].find(({ host }) => toAddress(host) === address);
  }

  #canReach(...ends: readonly string[]): boolean {
    return ends.every((host) => !this.#off.has(host) && !this.#cut.has(host));
  }

  #readClock(): number {
    // A clock that is far behind makes two recoveries from one state reach the same number.
    return this.#hasWrongClocks ? (this.#random.pick([0, 0, this.#now, 2 * this.#now]) ?? 0) : this.#now;
  }

  #backUp(host: string): void {
    const instance = this.#instances.get(host);
    if (instance !== undefined) this.#backups.push({ ...instance.lineage, rows: getRows(instance.leader) });
  }

  #restore(host: string): void {
    const backup = this.#random.pick(this.#backups);
    if (backup === undefined || this.#instances.has(host) || this.#off.has(host)) return;
    const raftId = ++this.#serial;
    const [leader, node] = [new Leader(backup.rows, this.#now), joinCommand(`r${raftId}`, "manager")];
    leader.mustRun({ kind: "restoreBackup", node, manager: { raftId, address: toAddress(host) }, backupCreatedAt: "" });
    this.#addInstance(host, { leader, nodeId: node.nodeId, raftId }, { recoveries: backup.recoveries, isDrill: true });
  }

  #resume(host: string): void {
    const instance = this.#instances.get(host);
    if (instance?.lineage.isDrill !== true) return;
    instance.leader.now = this.#readClock();
    instance.leader.mustRun({ kind: "resumeSchedules" });
    instance.lineage = { recoveries: [...instance.lineage.recoveries, ++this.#serial], isDrill: false };
  }

  /** Recovers on a manager that cannot reach its leader. */
  #forceNewCluster(host: string): void {
    if (this.#instances.has(host) || this.#off.has(host)) return;
    for (const { host: leaderHost, leader: previous, lineage } of this.#instances.values()) {
      const managers = [...previous.state.nodes()].filter(({ manager }) => manager !== undefined);
      const own = managers.find(({ manager }) => manager?.address === toAddress(host));
      if (own === undefined || this.#canReach(host, leaderHost)) continue;
      const raftId = ++this.#serial;
      const leader = new Leader(getRows(previous), this.#readClock());
      const lost = managers.filter((other) => other !== own).map(({ id }) => id);
      leader.mustRun({ kind: "takeOver", nodeId: own.id, manager: { raftId, address: toAddress(host) }, lost });
      const recoveries = lineage.isDrill ? lineage.recoveries : [...lineage.recoveries, raftId];
      this.#addInstance(host, { leader, nodeId: own.id, raftId }, { ...lineage, recoveries });
      return;
    }
  }

  async #boot(host: string): Promise<void> {
    const instance = this.#instances.get(host);
    if (!this.#off.delete(host) || instance === undefined) return;
    const newer = await instance.guard.findNewer(true, new AbortController().signal);
    if (newer !== undefined) {
      this.#stepDown(host, newer);
      this.#reached.add("a replaced manager boots, and writes nothing");
      return;
    }
    const [rival] = this.#listRivals(instance);
    assertInvariant(rival === undefined, `${host} writes after its boot, beside ${rival?.host}`);
  }

  /** Lets every leader run its periodic check. */
  async #compare(): Promise<void> {
    for (const instance of this.#instances.values()) {
      if (this.#off.has(instance.host)) continue;
      for (const { id: nodeId, status } of [...instance.leader.state.nodes()]) {
        const isMember = status.address === instance.host || !this.#instances.has(status.address);
        const isReady = status.address !== "" && isMember && this.#canReach(instance.host, status.address);
        instance.leader.observe({ kind: "nodeStatus", nodeId, state: isReady ? "ready" : "down", message: "" });
      }
      const newer = await instance.guard.findNewer(false, new AbortController().signal);
      if (newer !== undefined) this.#stepDown(instance.host, newer);
    }
    for (const instance of this.#instances.values()) {
      const [rival] = this.#listRivals(instance);
      assertInvariant(rival === undefined, `${instance.host} and ${rival?.host} both write`);
    }
  }

  /** Returns the other real clusters that run on a reachable host of one of this cluster's nodes. */
  #listRivals({ host, leader, lineage }: Instance): readonly Instance[] {
    const nodeHosts = [...leader.state.nodes()].map(({ status }) => status.address);
    return [...this.#instances.values()].filter(
      (other) =>
        other.host !== host &&
        !lineage.isDrill &&
        !other.lineage.isDrill &&
        nodeHosts.includes(other.host) &&
        this.#canReach(host, other.host),
    );
  }

  #stepDown(host: string, address: string): void {
    const [loser, winner] = [this.#instances.get(host), this.#findInstance(address)];
    this.#instances.delete(host);
    // The winner may have lost against a third generation during the same check.
    if (loser === undefined || winner === undefined) return;
    assertInvariant(!loser.lineage.isDrill && !winner.lineage.isDrill, "a drill took part in a replacement");
    const [lost = 0, won = 0] = [loser, winner].map(({ lineage }) => lineage.recoveries.at(-1) ?? 0);
    assertInvariant(won > 0 && !loser.lineage.recoveries.includes(won), "a cluster replaced its own successor");
    assertInvariant(this.#hasWrongClocks || won > lost, "an earlier recovery replaced a later recovery");
    if (loser.guard.claim.number === winner.guard.claim.number) this.#reached.add("two recoveries have one number");
    if ([...this.#instances.values()].some(({ lineage }) => lineage.isDrill)) this.#reached.add("a drill continues");
    const node = [...winner.leader.state.nodes()].find(({ status }) => status.address === host);
    if (node?.spec.Role !== "manager") return;
    const manager = { raftId: ++this.#serial, address: toAddress(host), isNonVoter: true } as const;
    winner.leader.mustRun({ kind: "setManager", nodeId: node.id, manager });
    this.#reached.add("the replaced voter returns without a vote");
  }
}
