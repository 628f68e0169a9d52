import { EventEmitter } from "node:events";
import { Assigner } from "../../../manager/assign/assigner.ts";
import { managerFeatures } from "../../../manager/control/test/features.ts";
import type { SessionCall } from "../../../manager/io/dispatcher/session.ts";
import { Sessions } from "../../../manager/io/dispatcher/sessions.ts";
import type { Store } from "../../../manager/io/store.ts";
import type { NodeId } from "../../../model/shared/id.ts";

/** Opens a session for every node. The simulated workers do nothing except count the messages that they receive. */
export class Workers {
  /** The number of nodes whose assignments were computed since the last `take`. */
  #computed = 0;
  #messages = 0;
  readonly #stop: () => void;

  constructor(store: Store) {
    const assigner = new Assigner(() => store.state, managerFeatures);
    const known = new Map<NodeId, unknown>();
    const none: readonly never[] = [];
    const port = {
      heartbeatMs: () => 1_000,
      spreadMs: () => 0,
      isCaughtUp: () => true,
      recordHeartbeat: () => undefined,
      observe: () => Promise.resolve(),
      getAssignments: (node: NodeId) => {
        const selected = assigner.getAssignments(node);
        if (selected?.own !== known.get(node)) this.#computed += 1;
        known.set(node, selected?.own);
        return selected;
      },
      managers: () => none,
    };
    const sessions = new Sessions(port, assigner, () => undefined);
    for (const { id } of store.state.nodes()) {
      const call = new FakeStream(() => {
        this.#messages += 1;
      });
      sessions.open(id, call as unknown as SessionCall); // The cast is safe because a session uses only this part of a gRPC stream.
      call.emit("data", { hello: {} });
    }
    this.#stop = store.onCommit((changes) => sessions.onCommit(changes));
  }

  take(): { readonly computed: number; readonly messages: number } {
    const taken = { computed: this.#computed, messages: this.#messages };
    this.#computed = 0;
    this.#messages = 0;
    return taken;
  }

  stop(): void {
    this.#stop();
  }
}

class FakeStream extends EventEmitter {
  readonly #onMessage: () => void;

  constructor(onMessage: () => void) {
    super();
    this.#onMessage = onMessage;
  }

  write(_message: unknown, done?: () => void): boolean {
    this.#onMessage();
    done?.();
    return true;
  }

  getPeer(): string {
    return "192.168.0.1:1";
  }

  end(): void {
    // Nothing to do, because this fake stream has no peer to notify.
  }
}
