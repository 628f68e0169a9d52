import { realRandom } from "../../../../base/io/real.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import type { TestLeader } from "../../../plan/scenario/leader.ts";
import { captureSnapshot } from "../../../store/snapshot.ts";
import type { Controller, LeaderPort } from "../controller.ts";
import { ControllerRuntime } from "../runtime.ts";
import { VirtualClock } from "./virtual-clock.ts";

/** Runs controllers for one term, with the real commands and planner of a `TestLeader`, on a virtual clock. */
export class VirtualLeader {
  readonly clock: VirtualClock;
  readonly logs: { readonly message: string; readonly fields: Record<string, unknown> }[] = [];
  readonly listeners = new Set<TestLeader["onApplied"]>();
  readonly #sessions = new Map<NodeId, NodeClient>();
  readonly #shutdown = new AbortController();
  readonly #runtime: ControllerRuntime;

  constructor(world: TestLeader, create: (port: LeaderPort) => readonly Controller[]) {
    this.clock = new VirtualClock(world);
    const { signal } = this.#shutdown;
    const { listeners } = this;
    const { onApplied } = world;
    world.onApplied = (changes) => {
      onApplied(changes);
      for (const listener of listeners) listener(changes);
    };
    signal.addEventListener("abort", () => Object.assign(world, { onApplied }));
    const port: LeaderPort = {
      self: asId("m1"),
      view: () => world.state,
      clock: this.clock,
      getPlanningTime: this.clock.now,
      random: realRandom,
      log: (message, fields) => this.logs.push({ message, fields }),
      submit: async (command, submitSignal) => {
        await Promise.resolve(); // A real commit is never synchronous.
        for (const each of [signal, submitSignal]) each.throwIfAborted();
        world.mustRun(command);
      },
      onCommit: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      queryClientOf: (node) => this.#sessions.get(node),
      openChannel: () => Promise.reject(new Error("this test has no channels")),
      snapshot: () => ({ index: world.state.index, chunks: captureSnapshot(world.state) }),
      signal,
    };
    this.#runtime = new ControllerRuntime(port, create(port));
  }

  /** Opens, replaces or closes a node's session. */
  setSession(node: string, client: NodeClient | undefined): void {
    if (client === undefined) this.#sessions.delete(asId(node));
    else this.#sessions.set(asId(node), client);
    this.#runtime.onSessionChange(asId(node));
  }

  stop(): void {
    this.#shutdown.abort(new Error("leadership was lost"));
  }
}
