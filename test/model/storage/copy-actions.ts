import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { findMove } from "../../../model/volume/switch.ts";
import type { DataInvariant } from "./data-invariant.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import type { SimulatedStandbys } from "./simulated-standbys.ts";

const name = "shop_data";

/** Performs an admin's commands and mistakes on the copies of one volume, for lines such as `copy use w1`. */
export class CopyActions {
  readonly #world: TestLeader;
  readonly #disks: ReadonlyMap<NodeId, SimulatedNode>;
  readonly #data: DataInvariant;
  readonly #standbys: SimulatedStandbys;
  /** The mistake that happens between the next move's installation and its commit. */
  #afterInstall = "";
  #picks = 0;

  constructor(
    world: TestLeader,
    disks: ReadonlyMap<NodeId, SimulatedNode>,
    data: DataInvariant,
    standbys: SimulatedStandbys,
  ) {
    this.#standbys = standbys;
    this.#world = world;
    this.#disks = disks;
    this.#data = data;
  }

  /** `@data` is a node with the latest data, `@other` is any other node, and `@spare` is a node with an unused copy. */
  resolve(line: string): string {
    return line.replace(/@(data|other|spare)$/, (role) => {
      const latest = this.#data.locate(name);
      const others = [...this.#disks.keys()].filter((id) => !latest.includes(id));
      const spares = [...others, ...latest].filter((id) => this.#disks.get(id)?.volumes.has(name));
      const candidates =
        role === "@data" ? latest : role === "@other" ? others : spares.slice(0, Math.max(1, spares.length - 1));
      this.#picks += 1;
      return candidates[this.#picks % candidates.length] ?? "w1";
    });
  }

  run(action: string, option: string): void {
    const nodeId = asId<"node">(option);
    const disk = this.#disks.get(nodeId);
    if (action === "after-install") this.#afterInstall = option;
    else if (action === "mount") for (const each of this.#disks.values()) each.unmounted.clear();
    else if (action === "refill") this.#refill();
    else if (action === "prune") this.#standbys.prune();
    else if (action === "use") this.#use(nodeId);
    else if (action === "rm") {
      if (disk?.containers.size === 0 && this.#submit({ kind: "removeVolume", name, nodeId, force: false }))
        this.#data.removeSpare(disk, name);
    } else if (action === "forget") {
      if (this.#submit({ kind: "forgetVolume", name, nodeId })) this.#data.abandon(name);
    } else if (action === "unmount" && disk?.containers.size === 0) disk.unmounted.add(name);
  }

  #use(nodeId: NodeId): void {
    const disk = this.#disks.get(nodeId);
    if (disk?.volumes.has(name) && this.#submit({ kind: "useVolume", name, nodeId, allowEmpty: false }))
      this.#data.select(disk, name);
  }

  onInstalled(target: SimulatedNode): void {
    const { state } = this.#world;
    const service = state.serviceByName("shop_db");
    const from = service && (findMove(state, service.id) ?? service.move)?.from;
    const [source, mistake] = [from && this.#disks.get(from), this.#afterInstall];
    this.#afterInstall = "";
    if (source === undefined || mistake === "") return;
    if (mistake === "write") for (const disk of [source, target]) this.#data.write(disk, name);
    else this.#data.delete(source, name);
    if (mistake === "recreate" || mistake === "replace") source.recreate(name);
    if (mistake !== "replace") return;
    // The task may start on the new files, but the installed copy is then the only copy of the earlier data.
    this.#data.protect(target, name);
    this.#data.renumber(source, name);
    this.#data.choose(source, name);
  }

  /** Copies some files into a deleted volume. They become the latest data only once the admin selects them. */
  #refill(): void {
    for (const { nodeId, state } of this.#world.state.volumesNamed(name)) {
      const disk = this.#disks.get(nodeId);
      if (disk === undefined || state.kind !== "deleted") continue;
      disk.recreate(name);
      this.#data.renumber(disk, name);
    }
  }

  /** Returns false if the command is rejected, which is a valid outcome. */
  #submit(command: Command): boolean {
    return !(this.#world.turn([command]).results[0] instanceof SkeinError);
  }
}
