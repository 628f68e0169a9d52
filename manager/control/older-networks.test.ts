import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { networkSpec, serviceSpec } from "../plan/scenario/spec.ts";
import { World } from "../plan/scenario/world.ts";
import { networksOf } from "../store/index.ts";

test("updates, removes and rolls back service-level networks stored by older versions", () => {
  const world = new World();
  for (const name of ["one", "two"]) world.must({ kind: "createNetwork", spec: networkSpec(name, []) });
  const old: ServiceSpec = { ...serviceSpec("web", []), Networks: [{ Target: "one" }] };
  world.must({ kind: "createService", spec: old });
  const update = (spec: ServiceSpec, rollback = false): Command => {
    const { id, meta } = assertPresent(world.state.serviceByName("web"), "web");
    return { kind: "updateService", id, version: meta.version, spec, registryAuthFrom: "spec", rollback };
  };
  const networks = () => networksOf(assertPresent(world.state.serviceByName("web"), "web")).map(({ Target }) => Target);
  const idOf = (name: string) => assertPresent(world.state.networkByName(name), name).id;
  expect(networks()).toEqual([idOf("one")]);
  world.must(update(serviceSpec("web", [])));
  expect(networks()).toEqual([]);
  world.must(update(old, true));
  expect(networks()).toEqual([idOf("one")]);
  world.must(update(serviceSpec("web", ["network=two"])));
  expect(networks()).toEqual([idOf("two")]);
});
