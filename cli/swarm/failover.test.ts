import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { skein } from "../test/session.ts";
import { startStub } from "../test/stub.ts";
import type { Json } from "../test/stub-state.ts";

const createStandby = (name: string) => ({
  ServiceID: name,
  ServiceName: name,
  Slot: 1,
  Volumes: [name],
  IsSourceLost: true,
  Source: { NodeID: "n1", Hostname: "m1" },
  Target: { NodeID: "n2", Hostname: "m2" },
  Copy: { ID: "c1", CapturedAt: "2026-03-01T09:00:00Z", AgeSeconds: 25 },
});
const first = { ID: "n1", Hostname: "m1", Address: "192.0.2.11:2377", IsHostUp: false, HasLeader: false };

/** Returns the outcome and the paths of the write requests. Each prompt receives the next reply. */
async function run(command: string, replies: string[], probe: object, isReserved = (): boolean => false) {
  const stub = await startStub();
  onTestFinished(() => stub.stop());
  let isBlocked = false;
  const responses: Record<string, Json> = {
    "/managers": { IsLeader: false, HasLeader: false, Others: [], Originals: [], ...probe },
    get "/standbys"() {
      return [createStandby("db"), { ...createStandby("queue"), ...(isBlocked && { Obstacle: "it is reserved" }) }];
    },
    get "/volumes"() {
      return isBlocked ? [{ Name: "queue", Hostname: "m2", Reserved: true, Availability: "available" }] : [];
    },
    "/nodes": [],
    "/info": { Swarm: {} },
    "/services/queue": { ID: "queue", Spec: { Name: "queue" } },
    "/failover": { Kind: "failover", State: "failed", Slot: 1, Error: "the test ends here" },
  };
  stub.state.respond = ({ path }) => {
    if (path.endsWith("/standbys")) isBlocked = isReserved();
    return { status: 200, json: Object.entries(responses).find(([suffix]) => path.endsWith(suffix))?.[1] ?? {} };
  };
  function* readReply() {
    yield `${replies.shift()}\n`;
  }
  vi.spyOn(process, "stdin", "get").mockImplementation(() =>
    Object.assign(Readable.from(readReply()), { isTTY: true }),
  );
  onTestFinished(() => void vi.restoreAllMocks());
  const outcome = await skein(["swarm", command], { host: stub.host });
  return { ...outcome, writes: stub.writes().map(({ call }) => call.replace(/^POST |\?.*/g, "")) };
}

test("`swarm failover` changes nothing if the user declines the first prompt", async () => {
  expect(await run("failover", ["n"], { Others: [first] })).toMatchObject({ exitCode: 1, writes: [] });
});

test("`swarm failover` shows the age of each copy, and switches only the accepted replicas", async () => {
  const { stdout, writes } = await run("failover", ["y", "n", "y"], { Others: [first] });
  expect(stdout).toMatch(/db\.1 .*25s old.*queue\.1 .*25s old/s);
  expect(writes).toEqual(["/swarm/init", "/skein/v1/services/queue/failover"]);
});

test("`swarm failover` waits until an interrupted move has been cleaned up", async () => {
  const reserved = [true, true];
  const { writes } = await run("failover", ["y", "n", "y"], { Others: [first] }, () => reserved.shift() === true);
  expect(writes).toEqual(["/swarm/init", "/skein/v1/services/queue/failover"]);
});

test("`swarm failover` fails if the other manager is a leader that cannot reach this manager", async () => {
  const outcome = await run("failover", ["y"], { Others: [{ ...first, IsHostUp: true, HasLeader: true }] });
  expect(outcome).toMatchObject({ stderr: expect.stringContaining("the cluster has a leader"), writes: [] });
});

test("`swarm resume` prompts before it replaces a running cluster", async () => {
  const outcome = await run("resume", ["n"], { Originals: [{ ...first, IsHostUp: true, HasLeader: true }] });
  expect(outcome).toMatchObject({ stderr: expect.stringContaining("is still running"), exitCode: 1, writes: [] });
});
