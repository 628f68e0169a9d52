import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createLogger } from "../log.ts";
import type { StartWorker, WorkerHandle } from "../member/worker-handle.ts";
import { readIdentity, writeIdentity } from "../state/identity.ts";
import { workerIdentity } from "../test/worker-identity.ts";
import { SwarmNode } from "./local-node.ts";

/* Tests requests that arrive while the node is still starting. */

let stateDir: string;
beforeEach(() => {
  stateDir = mkdtempSync(join(tmpdir(), "skein-node-"));
});
afterEach(() => rmSync(stateDir, { recursive: true, force: true }));

test("delays a leave request until startup has finished", async () => {
  await writeWorkerIdentity();
  const worker = Promise.withResolvers<WorkerHandle>();
  const node = createNode(() => worker.promise);
  const resumed = node.resume();
  const left = node.leave(true, new AbortController().signal);
  const { part, calls } = fakeWorker();
  worker.resolve(part);
  await Promise.all([resumed, left]);
  expect(calls).toEqual(["leave"]);
  expect(node.state().local).toBe("inactive");
  expect(await readIdentity(stateDir)).toBeUndefined();
});

test("delays init and join until the stored identity has been read", async () => {
  await writeWorkerIdentity();
  const node = createNode(() => Promise.resolve(fakeWorker().part));
  const resumed = node.resume();
  const { signal } = new AbortController();
  const addresses = { listenAddress: "", advertiseAddress: "", dataPathAddress: "" };
  const joinRequest = { ...addresses, remoteAddresses: ["127.0.0.1:1"], token: "", availability: "active" } as const;
  await expect(node.join(joinRequest, signal)).rejects.toThrow("already part of a swarm");
  await resumed;
  expect((await readIdentity(stateDir))?.nodeId).toBe("w1");
  await node.stop({ handOver: false });
});

test("delays API requests until the stored identity has been read", async () => {
  await writeWorkerIdentity();
  const node = createNode(() => Promise.resolve(fakeWorker().part));
  const response = expect(node.access(new AbortController().signal)).rejects.toThrow("Worker nodes can't be used");
  await node.resume();
  await response;
  await node.waitUntilSettled();
  expect(node.state().local).toBe("active");
  await node.stop({ handOver: false });
});

function createNode(startWorker: StartWorker): SwarmNode {
  return new SwarmNode({
    stateDir,
    startWorker,
    keepContainers: () => Promise.reject(new Error("unexpected locked manager")),
    clock: realClock,
    random: realRandom,
    log: createLogger({ level: "error", now: realClock.now, print: () => undefined }),
    handle: () => Promise.reject(new Error("unexpected request")),
    onFatal: () => undefined,
    engineSocket: join(stateDir, "none"),
    defaults: { advertise: "", dataPath: "", listen: "" },
    describe: () => Promise.resolve(undefined),
    cleanUp: () => Promise.resolve(),
  });
}

/** Writes a worker identity to disk, as an earlier process would have. */
async function writeWorkerIdentity(): Promise<void> {
  await writeIdentity(stateDir, await workerIdentity());
}

function fakeWorker(): { readonly part: WorkerHandle; readonly calls: readonly string[] } {
  const calls: string[] = [];
  const noted = (call: string) => async (): Promise<void> => void calls.push(call);
  const noTask = () => Promise.reject(new Error("this fake has no tasks"));
  const part = {
    managers: () => [],
    switchLeader: () => undefined,
    attachedTask: noTask,
    attachmentOf: noTask,
    reportContainer: noTask,
    hostPorts: () => new Map(),
    usedVolumes: () => [],
    keepBlobCopy: (source) => source,
    stop: noted("stop"),
    leave: noted("leave"),
  };
  return { part, calls };
}
