import { setPriority } from "node:os";
import { describeNode } from "../../../daemon/start-worker.ts";
import { readSetup, serve } from "../../../raft/bench/ipc.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { joinFullWorker } from "./full-worker.ts";
import { LightWorker } from "./light-worker.ts";
import { profilerCalls } from "./profiler.ts";
import { SharedAssignments } from "./shared-assignments.ts";

/* Runs many workers of the control plane benchmark in one process. */

export interface WorkersSetup {
  /** A directory on an in-memory file system, because the workers' disk I/O is not being measured. */
  readonly directory: string;
  readonly kind: "full" | "light";
}

export interface JoinOrder {
  /**
   * The cluster-wide index of the first worker in this batch. Each worker's name and address are derived from its
   * index.
   */
  readonly first: number;
  readonly count: number;
  /** The number of concurrent joins. */
  readonly parallel: number;
  readonly remote: string;
  readonly token: string;
}

export type WorkersCalls = typeof calls;

const setup = readSetup<WorkersSetup>();
const shared = new SharedAssignments();
let joined = 0;
const calls = {
  ...profilerCalls,
  /** Responds once all modules are loaded, so that the measurement can start. */
  ready: () => true,
  /** The number of workers that have joined so far. */
  joined: () => joined,
  /** Resolves with the node IDs once all workers have joined. */
  join: async ({ first, count, parallel, remote, token }: JoinOrder): Promise<readonly string[]> => {
    const ids: string[] = [];
    let next = first;
    const joiner = async (): Promise<void> => {
      for (let number = next++; number < first + count; number = next++) {
        ids.push(await withRetries(() => joinOne(number, { remote, token })));
        joined += 1;
      }
    };
    await Promise.all(Array.from({ length: parallel }, joiner));
    return ids;
  },
};

// Lower the priority, because the workers simulate other hosts and must not compete with the managers for CPU.
setPriority(10);
serve(calls);

/** Retries `work`, as a provisioning script would. On a busy host, a call may fail because the leader changes. */
async function withRetries<Result>(work: () => Promise<Result>): Promise<Result> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (attempt === attemptsMax) throw error;
    }
  }
}

const attemptsMax = 3;

async function joinOne(number: number, at: { readonly remote: string; readonly token: string }): Promise<string> {
  const dataPathAddress = `127.77.${number >>> 8}.${number & 255}`;
  const request = { ...at, availability: "active", dataPathAddress } as const;
  const name = `w${number}`;
  if (setup.kind === "full") return await joinFullWorker(setup.directory, name, request);
  const description = { ...(await describeNode(new MemoryEngine())), hostname: name };
  return await new LightWorker(shared).join(request, description);
}
