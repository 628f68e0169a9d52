import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { Script } from "../plan/scenario/script.ts";
import { Assigner } from "./assigner.ts";

setFlagsFromString("--expose-gc");
const collect = runInNewContext("gc") as () => void; // The flag adds this function to new contexts.

test("what was made of a network for its nodes goes with it: clusters live long", async () => {
  const script = new Script();
  const { world } = script;
  const assigner = new Assigner(() => world.state);
  world.onApplied = (changes) => {
    assigner.committed(changes);
    for (const { id } of world.state.nodes()) assigner.wantedOf(id);
  };
  const run = (...lines: readonly string[]): void => {
    for (const line of lines) script.run(line);
  };
  /** Creates, uses and removes a network. Returns what the assigner made for it, without keeping that alive. */
  const useNetwork = (name: string): readonly WeakRef<object>[] => {
    run(`network ${name}`, `create ${name} network=${name}`, "work");
    const [, , ...networks] = assigner.wantedOf(asId("m1"))?.shared ?? [];
    // The network's row stays until the last container on it has stopped, and goes before any node is told of that.
    run(`rm ${name}`, `netrm ${name}`, "work");
    return networks.map((part) => new WeakRef(part));
  };
  const made = ["one", "two", "three"].flatMap(useNetwork);
  await setImmediate(); // Until here a new WeakRef keeps its object alive.
  collect();
  expect(made.map((part) => part.deref() !== undefined)).toEqual([false, false, false]);
});

test.each([
  ["registry.corp", "registry.corp/shop/web:2", true],
  ["https://Registry.corp:443/v2/", "registry.corp/shop/web", true],
  ["localhost:5000", "localhost:5000/web", true],
  ["https://index.docker.io/v1/", "shop/web", true],
  ["docker.io", "index.docker.io/shop/web", true],
  ["registry-1.docker.io", "nginx", true],
  ["", "registry.corp/shop/web", true],
  ["registry.corp", "elsewhere.example/web", false],
  ["registry.corp", "shop/web", false],
  ["localhost:5000", "localhost:5001/web", false],
  ["https://index.docker.io/v1/", "elsewhere.example/web", false],
])("a login for %j goes with a task of %s: %s", (serveraddress, Image, isSent) => {
  const { world } = new Script();
  const login = { username: "admin", password: "???>>>ü", serveraddress };
  const registryAuth = Buffer.from(JSON.stringify(login)).toString("base64url");
  const spec = parseServiceSpec({ Name: "web", TaskTemplate: { ContainerSpec: { Image } } });
  world.must({ kind: "createService", spec, registryAuth });
  const own = new Assigner(() => world.state).wantedOf(asId("m1"))?.own ?? [];
  const tasks = [...own.values()].filter((item) => item.kind === "task");
  expect(tasks.map((task) => task.registryAuth)).toEqual([isSent ? registryAuth : undefined]);
});
