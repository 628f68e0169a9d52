import { finished } from "node:stream/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { realRandom } from "../../../base/io/real.ts";
import { describeNode } from "../../../daemon/start-worker.ts";
import { engineChannel } from "../../../model/node/channel.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import type { AssignmentBucket } from "../../../model/task/assignment-bucket.ts";
import { SlowLink } from "../../../raft/test/slow-link.ts";
import { MemoryEngine } from "../../../worker/engine/test/memory.ts";
import { buildInventory } from "../../../worker/io/session/bucket-digests.ts";
import { Channels } from "../../../worker/io/session/channels.ts";
import { Session, type SessionOptions } from "../../../worker/io/session/session.ts";
import { connectChannelSocket } from "../rpc/channel-socket.ts";
import { Trust } from "../rpc/trust.ts";
import { createCredentials, startManager } from "../test/single-manager.ts";

/* Runs the real leader and a real worker session, with large messages from the worker over a 1 Mbit/s link. */

const nodeId = asId<"node">("w1");

async function connect(more: Partial<SessionOptions>) {
  const { manager, address, close } = await startManager();
  const link = await SlowLink.to(address);
  link.speed = { megabitsPerSecond: 1, rttMs: 100 };
  const trust = new Trust(createCredentials(nodeId, "worker"));
  const stop = new AbortController();
  const warnings: string[] = [];
  let assignments: Assignments = new Map();
  const session = new Session({
    managers: [link.address],
    dataPathAddress: "127.0.0.1",
    random: realRandom,
    log: (level, text, details) => level === "warn" && warnings.push(`${text}: ${details?.["reason"]}`),
    signal: stop.signal,
    credentials: () => trust.channel(),
    describe: () => describeNode(new MemoryEngine()),
    assignments: () => assignments,
    bucketDigests: buildInventory,
    currentReports: () => [],
    onAssignments: (next) => {
      assignments = next;
    },
    onManagers: () => undefined,
    logs: { onLogRequest: () => undefined, onLogCancel: () => undefined },
    ...more,
  });
  const running = session.run();
  onTestFinished(async () => {
    stop.abort();
    await running;
    link.close();
    await close();
  });
  await vi.waitFor(() => expect(assignments.has("self")).toBe(true), { timeout: 60_000 });
  return { manager, leader: manager.leading(), link, session, warnings };
}

test("keeps the session open during a large reply", async () => {
  const text = "a".repeat(600_000);
  const { leader, link, session, warnings } = await connect({ topics: { large: () => Promise.resolve(text) } });
  const reply = leader.queryClientOf(nodeId)?.sendQuery("large", null, AbortSignal.timeout(30_000));
  await vi.waitFor(() => expect(link.inward.deliveredBytes).toBeGreaterThan(50_000), { timeout: 60_000 });
  session.updateDescription({ pathMtu: 1_400 });
  await vi.waitFor(() => expect(leader.view().node(nodeId)?.description?.pathMtu).toBe(1_400), { timeout: 60_000 });
  expect(link.inward.deliveredBytes).toBeLessThan(text.length);
  expect((await reply) === text).toBe(true);
  expect(warnings).toEqual([]);
});

test("keeps the session open while a large inventory is sent", async () => {
  const buckets: AssignmentBucket[] = Array.from({ length: 15_000 }, (_, at) => ({
    name: `task/${at}`,
    digest: "d".repeat(22),
  }));
  const { leader, link, warnings } = await connect({ bucketDigests: () => buckets });
  expect(link.inward.deliveredBytes).toBeGreaterThan(500_000);
  expect(leader.view().node(nodeId)?.status.state).toBe("ready");
  expect(warnings).toEqual([]);
});

test("keeps the session open while an engine channel saturates the link in both directions", async () => {
  const bytes = 500_000;
  const received = { byNode: 0, byManager: 0 };
  const credentials = createCredentials(nodeId, "worker");
  const channels: Channels = new Channels({
    connect: (address) => connectChannelSocket(address, credentials),
    session: () => session.current,
  });
  channels.register({
    [engineChannel]: async (_request, stream) => {
      stream.on("data", (part: Buffer) => (received.byNode += part.length)).write(Buffer.alloc(1 + bytes));
      await finished(stream);
    },
  });
  const { leader, link, warnings, manager, session } = await connect({ topics: channels.topics });
  // A channel has no flow control other than TCP's.
  link.limitsQueue = true;
  const engine = manager.engineOf(nodeId).on("error", () => undefined);
  engine.on("data", (part: Buffer) => (received.byManager += part.length)).write(Buffer.alloc(bytes));
  await vi.waitFor(() => expect(received).toEqual({ byNode: bytes, byManager: bytes }), { timeout: 60_000 });
  expect(leader.view().node(nodeId)?.status.state).toBe("ready");
  expect(warnings).toEqual([]);
});
