import type * as grpc from "@grpc/grpc-js";
import { type Certificate, readCertificate } from "./certificate.ts";
import { readSetup, serve } from "./ipc.ts";
import { type Load, type Outcome, runLoad } from "./load.ts";
import { createPutRequests, dial, put } from "./put.ts";

/* The load generator process. It sends writes to the system under test using gRPC with mutual TLS. */

export interface ClientLoad extends Load {
  readonly path: string;
  /** The leader is listed first. Clients fail over to the next target when a write fails. */
  readonly targets: readonly string[];
  readonly valueBytes: number;
  readonly connections: number;
}

const certificate = readCertificate(readSetup<Certificate>());
const deadlineMs = 5_000;
let ended = false;

const calls = {
  load: async (load: ClientLoad): Promise<Outcome> => {
    const requests = createPutRequests(load.valueBytes);
    const connectionPools = load.targets.map((target) =>
      Array.from({ length: load.connections }, () => dial(target, certificate)),
    );
    let current = 0;
    let sent = 0;
    ended = false;
    const write = async (client: number): Promise<void> => {
      const targetIndex = current;
      const connection = connectionPools[targetIndex]?.[client % load.connections];
      sent += 1;
      const request = requests[sent % requests.length];
      if (connection === undefined || request === undefined) throw new Error("no write target is available");
      try {
        await put(connection, load.path, request, deadlineMs);
      } catch (error) {
        if (current === targetIndex) current = (targetIndex + 1) % connectionPools.length;
        await new Promise((resolve) => setTimeout(resolve, 10));
        throw error;
      }
    };
    const outcome = await runLoad(load, write, () => ended);
    for (const connection of connectionPools.flat()) connection.close();
    return outcome;
  },

  endLoad: (_: Readonly<Record<string, never>>): void => {
    ended = true;
  },

  /** Tries to write to each target until a write succeeds. Resolves with the monotonic time of that write. */
  firstWrite: async ({ path, targets }: { path: string; targets: readonly string[] }): Promise<string> => {
    const [request = Buffer.alloc(0)] = createPutRequests(256);
    let found: bigint | undefined;
    const attempts = targets.map(async (target) => {
      const connection = getConnection(target);
      while (found === undefined) {
        try {
          await put(connection, path, request, 500);
          found ??= process.hrtime.bigint();
        } catch {
          await new Promise((resolve) => setTimeout(resolve, 5));
        }
      }
    });
    await Promise.any(attempts);
    return String(found);
  },
} as const;

export type ClientCalls = typeof calls;

const connectionCache = new Map<string, grpc.Client>();

function getConnection(target: string): grpc.Client {
  const connection = connectionCache.get(target) ?? dial(target, certificate);
  connectionCache.set(target, connection);
  return connection;
}

serve(calls);
