import { listServices } from "../../../manager/features/stacks/history.ts";
import type { StackClient } from "../../../manager/features/stacks/test/client.ts";
import { composeProjectsQuery } from "../../../model/parse/node-queries.ts";
import type { StackDeployRequest } from "../../../model/stack/api.ts";
import type { Stack } from "../../../model/stack/stack.ts";
import { assertInvariant } from "../invariant.ts";
import type { ClusterSimulation } from "../simulation.ts";
import type { SimulatedCompose } from "../storage/simulated-compose.ts";

/**
 * Runs the Compose project shop on w1. The simulated disks check that Compose and a task never write at the same time,
 * and that both start on the latest data.
 */
export class TakeoverSimulation {
  readonly #cluster: ClusterSimulation;
  readonly #compose: SimulatedCompose;
  readonly #reached: Set<string>;
  #hasSucceeded = false;

  constructor(cluster: ClusterSimulation, reached: Set<string>) {
    this.#cluster = cluster;
    this.#compose = cluster.startCompose("w1");
    this.#reached = reached;
  }

  /** `rm` removes the stack, and `fail` makes the next stop of the project fail. */
  take(verb: string): void {
    if (verb === "fail") this.#compose.failsToStop = true;
    if (verb !== "rm") return;
    const { world } = this.#cluster;
    world.turn([{ kind: "admitStackRemoval", id: "shop", accept: ["*"] }]);
    for (const { id } of listServices(world.state, "shop")) world.turn([{ kind: "removeService", id, accept: ["*"] }]);
  }

  /** Like the CLI, requests a takeover until one has succeeded. */
  prepareDeploy(client: StackClient): StackDeployRequest {
    if (this.#hasSucceeded) return {};
    client.nodeClient = {
      supports: (topic) => topic === composeProjectsQuery.topic,
      sendQuery: async () => [this.#compose.project],
    };
    return { Takeover: { Project: "shop", NodeID: "w1" } };
  }

  track(row: Stack | undefined): void {
    if (row?.takeover !== undefined) this.#reached.add(`takeover ${row.takeover.phase}`);
    this.#hasSucceeded ||= row?.revisions.some(({ state }) => state === "succeeded") === true;
    assertInvariant(!this.#hasSucceeded || !this.#compose.isRunning, "Compose runs after a successful takeover");
  }

  checkConverged(): void {
    const { state } = this.#cluster.world;
    const phase = state.stack("shop")?.takeover?.phase ?? "undone";
    assertInvariant(phase === "done" || phase === "undone", `the takeover stays in the phase ${phase}`);
    if (this.#hasSucceeded) return;
    assertInvariant(this.#compose.isRunning, "the takeover has not succeeded, but Compose does not run");
    assertInvariant(listServices(state, "shop").length === 0, "a failed takeover has left services behind");
  }
}
