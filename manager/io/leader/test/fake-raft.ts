import type { Command } from "../../../../model/cluster/command.ts";
import { defaultSwarmSpec } from "../../../../model/parse/swarm-spec.ts";
import { asId } from "../../../../model/shared/id.ts";
import { OutcomeUnknownError } from "../../../../raft/io/errors.ts";
import { Store } from "../../store.ts";

/** A fake Raft node for the loop. The test controls when proposals commit. */
export class FakeRaft {
  readonly store = new Store();
  readonly proposed: Uint8Array[] = [];
  readonly #waiting: { readonly commit: () => void; readonly fail: (error: Error) => void }[] = [];
  readonly #arrivals: (() => void)[] = [];
  automatic = true;

  readonly port = {
    readIndex: async () => this.store.state.index,
    status: () =>
      ({
        id: 1,
        term: 1,
        role: "leader",
        leaderId: 1,
        commitIndex: 0,
        appliedIndex: 0,
        lastEntry: { term: 0, index: 0 },
        members: [],
        diskFull: false,
      }) as const,
    propose: (data: Uint8Array): Promise<number> => {
      this.proposed.push(data);
      const index = this.proposed.length;
      const commit = (): number => {
        this.store.apply([{ index, term: 1, data }]);
        return index;
      };
      for (const arrived of this.#arrivals.splice(0)) arrived();
      if (this.automatic) return Promise.resolve(commit());
      const { promise, resolve, reject } = Promise.withResolvers<number>();
      this.#waiting.push({ commit: () => resolve(commit()), fail: reject });
      return promise;
    },
  };

  /** Resolves at the next proposal. */
  arrival(): Promise<void> {
    return new Promise((resolve) => this.#arrivals.push(resolve));
  }
  commit(): void {
    this.#waiting.shift()?.commit();
  }
  fail(error: Error = new OutcomeUnknownError("the test is over")): void {
    this.#waiting.shift()?.fail(error);
  }
}

export function seed(): Command {
  return {
    kind: "seedCluster",
    clusterId: asId("c1"),
    spec: {
      ...defaultSwarmSpec,
      Dispatcher: { HeartbeatPeriod: 0 },
      CAConfig: { NodeCertExpiry: 7_776_000_000_000_000 },
    },
    rootCa: { certificate: "root", key: "key" },
    joinTokens: { worker: "w", manager: "m" },
    defaultAddressPool: ["10.0.0.0/8"],
    subnetSize: 24,
    dataPathPort: 4789,
    node: {
      kind: "joinNode",
      nodeId: asId("m1"),
      role: "manager",
      availability: "active",
      dataPathAddress: "127.0.0.1",
      manager: { raftId: 1, address: "127.0.0.1:1" },
    },
  };
}
