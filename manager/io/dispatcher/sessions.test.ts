import { EventEmitter } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { FragmentReceiver } from "../../../proto/fragments.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { v1 } from "../../../proto/rpc.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import type { SessionCall } from "./session.ts";
import { Sessions } from "./sessions.ts";

let clockMs = 0;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setImmediate", "clearImmediate"] });
  vi.spyOn(performance, "now").mockImplementation(() => clockMs);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test("batches the broadcasts for consecutive node joins", async () => {
  const { world, takeSent } = leader(["w1", "w2"], 10);
  await pass(1);
  join(world, "w3");
  await pass(1);
  expect(takeSent()).toEqual(["w1 peer/w3", "w2 peer/w3"]);
  // Updating two workers took 20 ms, so the next broadcast is delayed by 2 s, regardless of how many nodes join in the
  // meantime.
  for (const name of ["w4", "w5"]) join(world, name);
  await pass(1_900);
  expect(takeSent()).toEqual([]);
  world.mustRun({ kind: "updateNode", id: asId("w1"), version: getVersion(world, "w1"), spec: managerSpec });
  await pass(0);
  expect(takeSent()).toEqual(["w1 peer/w4,peer/w5,self"]);
  await pass(100);
  expect(takeSent()).toEqual(["w2 peer/w4,peer/w5"]);
});

test("broadcasts a newly published port after a short delay", async () => {
  const { world, takeSent } = leader(["w1", "w2"], 10);
  join(world, "w3");
  await pass(1);
  takeSent();
  join(world, "w4");
  world.mustRun({ kind: "createService", spec: serviceSpec("web", ["replicas=0", "port=8080:80"]) });
  await pass(230);
  expect(takeSent()).toEqual([]);
  await pass(10);
  expect(takeSent()).toEqual(["w1 peer/w4,port/tcp/8080", "w2 peer/w4,port/tcp/8080"]);
});

test("batches updates for started tasks, but sends task removals immediately", async () => {
  const script = new ScenarioRunner();
  const { takeSent } = leader(["w1"], 0, script.world);
  const run = async (ms: number, ...lines: readonly string[]): Promise<readonly string[]> => {
    for (const line of lines) script.run(line);
    await pass(ms);
    return takeSent().map((line) => line.replaceAll(/\w+\/\w+\/\w+/g, (key) => key.split("/", 1)[0] ?? ""));
  };
  await run(0, "revive w1", "network blue", "create web replicas=8 network=blue");
  expect(await run(0, "report web.1a=running")).toEqual(["w1 service"]);
  expect(await run(0, "report web.2a=running")).toEqual([]);
  expect(await run(20)).toEqual(["w1 service"]);
  expect(await run(39, "report web.3a=running", "report web.4a=running")).toEqual([]);
  expect(await run(1)).toEqual(["w1 service"]);
  expect(await run(0, "report web.5a=running", "report web.1a=failed:1")).toEqual([expect.stringContaining("service")]);
  expect(await run(1_000)).toEqual([]);
});

async function pass(ms: number): Promise<void> {
  clockMs += ms;
  await vi.advanceTimersByTimeAsync(ms);
}

const managerSpec = { Labels: {}, Role: "manager", Availability: "active" } as const;

function getVersion(world: TestLeader, name: string): number {
  return world.state.node(asId(name))?.meta.version ?? 0;
}

function join(world: TestLeader, name: string): void {
  const nodeId = asId<"node">(name);
  world.mustRun({ kind: "joinNode", nodeId, role: "worker", availability: "active", dataPathAddress: "192.168.3.4" });
}

/**
 * Creates a leader with worker sessions. Building one worker's update takes `updateMs`. The result includes a function
 * that lists the messages that each worker has been sent since the function was last called.
 */
function leader(
  names: readonly string[],
  updateMs: number,
  world = new TestLeader(),
): { world: TestLeader; takeSent: () => readonly string[] } {
  for (const name of names) join(world, name);
  const assigner = new Assigner(() => world.state, managerFeatures);
  const port = {
    heartbeatMs: () => 1_000,
    spreadMs: () => 0,
    isCaughtUp: () => true,
    recordHeartbeat: () => undefined,
    observe: () => Promise.resolve(),
    getAssignments: (node: NodeId) => {
      clockMs += updateMs;
      return assigner.getAssignments(node);
    },
    managers: () => [],
  };
  const sessions = new Sessions(port, assigner, () => undefined);
  const lines: string[] = [];
  for (const name of names) {
    const call = new FakeStream((keys) => lines.push(`${name} ${keys}`));
    sessions.open(asId(name), call as unknown as SessionCall); // The fake stream implements only the parts that a session uses.
    call.emit("data", { hello: {} });
  }
  lines.splice(0);
  world.onApplied = (changes) => sessions.onCommit(changes.map((change) => ({ ...change, at: 0 })));
  return { world, takeSent: () => lines.splice(0) };
}

class FakeStream extends EventEmitter {
  readonly #fragments = new FragmentReceiver(Number.POSITIVE_INFINITY);
  readonly #sent: (keys: string) => void;

  constructor(takeSent: (keys: string) => void) {
    super();
    this.#sent = takeSent;
  }

  write({ fragment }: skein.v1.ManagerMessage.$Properties, done?: () => void): boolean {
    const message = fragment == null ? undefined : this.#fragments.add(fragment);
    const assignments = message && v1.ManagerMessage.decode(message).assignments;
    if (assignments != null) {
      const groups = (assignments.shared ?? []).map((bytes) => v1.AssignmentGroup.decode(bytes).put);
      this.#sent([...groups.flat(), ...(assignments.put ?? [])].map(({ key }) => key).join());
    }
    done?.();
    return true;
  }

  getPeer(): string {
    return "192.0.2.1:1";
  }
}
