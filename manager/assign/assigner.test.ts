import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { managerFeatures } from "../control/test/features.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { Assigner } from "./assigner.ts";
import { FaultGuard } from "./fault-guard.ts";
import { buildNodeItems, ItemCache } from "./node-items.ts";

setFlagsFromString("--expose-gc");
// Setting the V8 flag at runtime exposes `gc` only in new VM contexts.
const collect = runInNewContext("gc") as () => void;

test("releases the cached items of a network when the network is removed", async () => {
  const script = new ScenarioRunner();
  const { world } = script;
  const assigner = new Assigner(() => world.state, managerFeatures);
  world.onApplied = (changes) => {
    assigner.onCommit(changes);
    for (const { id } of world.state.nodes()) assigner.getAssignments(id);
  };
  const run = (...lines: readonly string[]): void => {
    for (const line of lines) script.run(line);
  };
  /** Creates, uses and removes a network. Returns weak references to the items that the assigner built for it. */
  const useNetwork = (name: string): readonly WeakRef<object>[] => {
    run(`network ${name}`, `create ${name} network=${name}`, "work");
    const [, , ...networks] = assigner.getAssignments(asId("m1"))?.shared ?? [];
    // The network stays in the store until its last container has stopped. In this sequence, the network is deleted
    // before any node receives the updated assignments.
    run(`rm ${name}`, `netrm ${name}`, "work");
    return networks.map((part) => new WeakRef(part));
  };
  const made = ["one", "two", "three"].flatMap(useNetwork);
  await setImmediate(); // A new WeakRef keeps its target alive until the current job ends.
  collect();
  expect(made.map((part) => part.deref() !== undefined)).toEqual([false, false, false]);
});

test.each(["pending", "unconfirmed", "widespread", "active"] as const)(
  "sends no-data-path to the node only when the condition is active (%s)",
  (state) => {
    const view = new ScenarioRunner().world.state;
    const conditions = [{ kind: "no-data-path", since: 0, detail: "", state }] as const;
    const node = { ...assertPresent(view.node(asId("m1")), "the node"), conditions };
    const items = buildNodeItems(view, node, {
      memory: new ItemCache(),
      guard: new FaultGuard((error) => expect.fail(error.message)),
      features: [],
    });
    expect(items.some((item) => item.kind === "self" && item.hasNoDataPath)).toBe(state === "active");
  },
);

describe("registry credentials", () => {
  const specOf = (Image: string) => parseServiceSpec({ Name: "web", TaskTemplate: { ContainerSpec: { Image } } });
  const password = "???>>>ü€";
  const loginFor = (serveraddress: string) =>
    Buffer.from(JSON.stringify({ username: "admin", password, serveraddress })).toString("base64url");

  function getService(world: ScenarioRunner["world"]) {
    const [service] = world.state.services();
    return assertPresent(service, "the service");
  }

  function update(
    world: ScenarioRunner["world"],
    image: string,
    more: { registryAuth?: string; rollback?: true } = {},
  ): void {
    const { id, meta } = getService(world);
    const command = { id, version: meta.version, spec: specOf(image), rollback: false, ...more };
    world.mustRun({ kind: "updateService", registryAuthFrom: "spec", ...command });
  }

  /** Returns the registry password that Docker Engine would receive for each image that the node's tasks use. */
  function passwords(world: ScenarioRunner["world"]): Record<string, string | undefined> {
    const own = new Assigner(() => world.state, managerFeatures).getAssignments(asId("m1"))?.own ?? [];
    const tasks = [...own.values()].filter((item) => item.kind === "task");
    const read = (auth: string) => JSON.parse(Buffer.from(auth, "base64url").toString()).password;
    return Object.fromEntries(
      tasks.map(({ spec, registryAuth }) => [spec.ContainerSpec.Image, registryAuth && read(registryAuth)]),
    );
  }

  test.each(["registry.corp:5000", "https://registry.corp/v2/", "another.name", ""])(
    "sends registry credentials only to the registry of the image, even if the credentials name another server (%j)",
    (server) => {
      const { world } = new ScenarioRunner();
      world.mustRun({
        kind: "createService",
        spec: specOf("registry.corp:5000/web:1"),
        registryAuth: loginFor(server),
      });
      expect(passwords(world)).toEqual({ "registry.corp:5000/web:1": password });
      update(world, "elsewhere.example/web");
      expect(passwords(world)).toHaveProperty(["elsewhere.example/web"], undefined);
      update(world, "registry.corp:5000/web:2");
      expect(passwords(world)).toMatchObject({ "registry.corp:5000/web:2": password });
    },
  );

  test("does not send registry credentials to a different registry after a rollback", () => {
    const { world } = new ScenarioRunner();
    world.mustRun({ kind: "createService", spec: specOf("registry.corp/web"), registryAuth: loginFor("") });
    update(world, "elsewhere.example/web");
    update(world, "registry.corp/web:2", { registryAuth: loginFor("") });
    update(world, "registry.corp/web:2", { rollback: true });
    expect(passwords(world)).toHaveProperty(["elsewhere.example/web"], undefined);
  });
});
