import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { DataPlane } from "../../data-plane.ts";

/** A sample network, like the networks that overlay-net requests. */
export const sampleNetwork: EngineNetwork = {
  name: "blue",
  driver: "skein",
  ipamDriver: "skein",
  options: {},
  labels: {},
  subnet: "10.0.1.0/24",
  gateway: "10.0.1.1",
  internal: false,
};

/**
 * A fake data plane that appends each `apply` call to a list. Tests can pass the engine's `calls` list to check the
 * order of data plane and engine calls.
 */
export class RecordingDataPlane implements DataPlane {
  network: EngineNetwork | undefined;
  /** A second network that every task is attached to, in addition to `network`. */
  gateway: EngineNetwork | undefined;
  #isBroken = false;
  #onApplied: () => void = () => undefined;
  /** The ID of a task whose network is missing from the assignments. */
  taskWithoutNetwork: string | undefined;
  /** Notifies the worker that the node has lost or regained connectivity. */
  cutOff: (reason: string | undefined) => void = () => undefined;
  readonly #calls: string[];

  constructor(calls: string[]) {
    this.#calls = calls;
  }

  /** While true, `apply` fails. Setting it to false simulates a successful retry. */
  set broken(isBroken: boolean) {
    this.#isBroken = isBroken;
    if (!isBroken) this.#onApplied();
  }

  onApplied(listener: () => void): void {
    this.#onApplied = listener;
  }
  async apply(assignments: Assignments): Promise<void> {
    if (this.#isBroken) throw new Error("no such device");
    const tasks = [...assignments.values()].flatMap((item) => (item.kind === "task" ? [item] : []));
    this.#calls.push(`apply ${tasks.map(({ id, desiredState }) => `${id}=${desiredState}`).join(" ")}`);
  }
  onConnectivityChange(listener: (reason: string | undefined) => void): void {
    this.cutOff = listener;
  }
  getContainerNetworking(task: TaskItem): ReturnType<DataPlane["getContainerNetworking"]> {
    if (task.id === this.taskWithoutNetwork) throw new SkeinError("NOT_FOUND", { kind: "network", name: "red" });
    const networks = [this.network, this.gateway].filter((network) => network !== undefined);
    return { attachments: networks.map((network) => ({ network, address: "10.0.1.5" })), dns: [] };
  }
}
