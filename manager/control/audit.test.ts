import { describe, expect, test } from "vitest";
import { SkeinError } from "../../base/error.ts";
import { asId } from "../../base/id.ts";
import type { Command } from "../../model/cluster/command.ts";
import { listRevisions } from "../../model/service/revision.ts";
import { convertEvent } from "../api/convert-event.ts";
import { networkSpec, serviceSpec } from "../plan/scenario/spec.ts";
import { World } from "../plan/scenario/world.ts";

const author = { by: "alice", askedFrom: "10.0.0.7" };
const create: Command = { kind: "createService", spec: serviceSpec("shop_web", ["image=web:1"]), ...author };

function update(world: World, words: readonly string[], more: Partial<Command> = author): Command {
  const { id, spec, meta } = serviceIn(world);
  const asked = {
    version: meta.version,
    spec: serviceSpec("", words, spec),
    registryAuthFrom: "spec",
    rollback: false,
  };
  return { kind: "updateService", id, ...asked, ...more } as Command;
}

function serviceIn({ state }: World) {
  const service = state.serviceByName("shop_web");
  if (service === undefined) throw new Error("there is no such service");
  return service;
}

const audited = ({ state }: World) => [...state.auditBatches()].flatMap(({ changes }) => changes);
const listed = (world: World) => audited(world).map(({ asked, details }) => `${asked}: ${details}`);

test("records the author, source address and command of a change", () => {
  const world = new World();
  const { changes } = world.must(create);
  expect(audited(world)).toMatchObject([
    { by: "alice", from: "10.0.0.7", asked: "service create shop_web", details: "image web:1" },
  ]);
  // The audit row is written in the same Raft entry as the change.
  expect(changes.map(({ change }) => change.table)).toEqual(expect.arrayContaining(["service", "audit"]));
});

test("does not record environment variable values or the contents of secrets and configs", () => {
  const world = new World();
  world.must(create);
  world.must(update(world, ["env=TOKEN=hush,MODE=hush"]));
  const spec = { Name: "key", Labels: {}, Data: "aHVzaA==" };
  world.must({ kind: "createSecret", spec, ...author });
  world.must({ kind: "createConfig", spec, ...author });
  expect(listed(world).slice(1)).toEqual([
    "service update shop_web: env MODE TOKEN",
    "secret create key: ",
    "config create key: ",
  ]);
  expect(JSON.stringify(audited(world))).not.toMatch(/hush|aHVzaA/);
});

test("names a command after its effect", () => {
  const world = new World();
  world.must(create);
  const { id } = serviceIn(world);
  world.must(update(world, ["image=web:2", "replicas=3"]));
  world.must(update(world, [], { ...author, rollback: true } as Partial<Command>));
  world.must({ kind: "stopService", id, stopped: true, ...author });
  world.must({ kind: "stopService", id, stopped: false, ...author });
  world.must({ kind: "rollBackService", id, revision: 2, ...author });
  world.must({ kind: "removeService", id, ...author });
  const node = world.state.node(asId("m1"));
  const cluster = world.state.cluster();
  if (node === undefined || cluster === undefined) throw new Error("the world has a node");
  const drained = { ...node.spec, Availability: "drain", Labels: { a: "b" } } as const;
  world.must({ kind: "updateNode", id: node.id, version: node.meta.version, spec: drained, ...author });
  const settings = { ...cluster.spec, Dispatcher: { HeartbeatPeriod: 2e9 } };
  const tokens = { newTokens: { worker: "SWMTKN-hush" } };
  world.must({ kind: "updateCluster", version: cluster.meta.version, spec: settings, ...tokens, ...author });
  const grant = { name: "ci", role: "deploy", stacks: ["shop"], credential: { kind: "token", digest: "00" } } as const;
  world.must({ kind: "putGrant", grant, ...author });
  expect(listed(world).slice(1)).toEqual([
    "service update shop_web: image web:1 → web:2, replicas 1 → 3",
    "service rollback shop_web: image web:2 → web:1, replicas 3 → 1",
    "service stop shop_web: ",
    "service start shop_web: ",
    "service rollback shop_web: to revision 2",
    "service rm shop_web: ",
    "node update m1: availability active → drain, labels",
    "swarm update default: heartbeat, worker token",
    "access grant ci: role deploy, stacks shop",
  ]);
});

test("records an encryption change by name even though it is stored in labels", () => {
  const world = new World();
  for (const Labels of [{ "skein.encryption-port": "5000" }, { "skein.encrypt": "false", team: "a" }, { team: "b" }]) {
    const cluster = world.state.cluster();
    if (cluster === undefined) throw new Error("the world has a cluster");
    world.must({
      kind: "updateCluster",
      version: cluster.meta.version,
      spec: { ...cluster.spec, Labels },
      by: "alice",
    });
  }
  expect(listed(world)).toEqual([
    "swarm update default: skein.encryption-port=5000",
    "swarm update default: labels, skein.encrypt=false",
    "swarm update default: labels",
  ]);
});

test("does not record no-op commands, internal commands or idempotent retries", () => {
  const world = new World();
  const keyed = { ...create, key: { id: "k", digest: "d" } };
  world.turn([keyed, keyed]);
  world.must(keyed);
  world.must(update(world, []));
  world.must(update(world, ["image=web:2"], {}));
  expect(listed(world)).toEqual(["service create shop_web: image web:1"]);
});

describe("events", () => {
  const eventsOf = (world: World, ...commands: readonly Command[]): readonly string[] => {
    const { changes, results } = world.turn(commands);
    expect(results.filter((result) => result instanceof SkeinError)).toEqual([]);
    return changes
      .flatMap((change) => convertEvent(change) ?? [])
      .map(({ Type, Action, Actor }) => `${Type} ${Action} ${Actor.Attributes["name"]} by ${Actor.Attributes["by"]}`);
  };

  test("include the author's name, also for removals", () => {
    const world = new World();
    expect(eventsOf(world, create)).toEqual(["service create shop_web by alice"]);
    expect(eventsOf(world, update(world, ["image=web:2"], { by: "bob" }))).toEqual(["service update shop_web by bob"]);
    const removed = { kind: "removeService", id: serviceIn(world).id, by: "carol" } as const;
    expect(eventsOf(world, removed)).toEqual(["service remove shop_web by carol"]);
    const network = { kind: "createNetwork", spec: networkSpec("net", []), by: "dave" } as const;
    expect(eventsOf(world, network)).toEqual(["network create net by dave"]);
  });

  test("have no author when managers or nodes made the change", () => {
    const world = new World();
    world.must(create);
    expect(eventsOf(world, update(world, ["image=web:2"], {}))).toEqual(["service update shop_web by undefined"]);
    const message = "heartbeat failure";
    const { changes } = world.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "down", message });
    expect(changes.flatMap(({ by }) => by ?? [])).toEqual([]);
  });

  test("are emitted for settings and grants, including a replaced grant", () => {
    const world = new World();
    const grant = { name: "ci", role: "view", credential: { kind: "token", digest: "00" } } as const;
    expect(eventsOf(world, { kind: "putGrant", grant, by: "alice" })).toEqual(["grant create ci by alice"]);
    expect(eventsOf(world, { kind: "putGrant", grant, by: "bob" }).toSorted()).toEqual([
      "grant create ci by bob",
      "grant remove ci by bob",
    ]);
    const cluster = world.state.cluster();
    if (cluster === undefined) throw new Error("the world has a cluster");
    const spec = { ...cluster.spec, Labels: { a: "b" } };
    const settings: Command = { kind: "updateCluster", version: cluster.meta.version, spec, by: "alice" };
    expect(eventsOf(world, settings)).toEqual(["swarm update default by alice"]);
  });
});

test("keeps a revision's author when a rollback returns to it", () => {
  const world = new World();
  world.must(create);
  world.must(update(world, ["image=web:2"], { by: "bob" }));
  world.must(update(world, ["image=web:3"], {}));
  world.must({ kind: "rollBackService", id: serviceIn(world).id, revision: 1, by: "carol" });
  expect(listRevisions(serviceIn(world)).map(({ number, by }) => [number, by])).toEqual([
    [1, "alice"],
    [2, "bob"],
    [3, undefined],
  ]);
});

test("denied requests evict neither successful changes nor other users' denials", () => {
  const world = new World();
  world.must(create);
  const refused = (by: string, count: number): Command => ({
    kind: "noteRefusedRequests",
    requests: Array.from({ length: count }, (_, at) => ({ by, asked: `DELETE /nodes/${at}`, reason: "no", count: 1 })),
  });
  world.must(refused("bob", 1));
  world.must(refused("carol", 2_000));
  const lines = (name: string): number => audited(world).filter(({ by }) => by === name).length;
  expect(["alice", "bob", "carol"].map(lines)).toEqual([1, 1, 199]);
});
