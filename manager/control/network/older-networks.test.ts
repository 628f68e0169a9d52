import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";
import { getNetworks } from "../../store/index.ts";

test("supports networks that an older version stored at the top level of the service spec", () => {
  const harness = new TestLeader();
  for (const name of ["one", "two"]) harness.mustRun({ kind: "createNetwork", spec: networkSpec(name, []) });
  const old: ServiceSpec = { ...serviceSpec("web", []), Networks: [{ Target: "one" }] };
  harness.mustRun({ kind: "createService", spec: old });
  const update = (spec: ServiceSpec, rollback = false): Command => {
    const { id, meta } = assertPresent(harness.state.serviceByName("web"), "web");
    return { kind: "updateService", id, version: meta.version, spec, registryAuthFrom: "spec", rollback };
  };
  const networks = () =>
    getNetworks(assertPresent(harness.state.serviceByName("web"), "web")).map(({ Target }) => Target);
  const idOf = (name: string) => assertPresent(harness.state.networkByName(name), name).id;
  expect(networks()).toEqual([idOf("one")]);
  harness.mustRun(update(serviceSpec("web", [])));
  expect(networks()).toEqual([]);
  harness.mustRun(update(old, true));
  expect(networks()).toEqual([idOf("one")]);
  harness.mustRun(update(serviceSpec("web", ["network=two"])));
  expect(networks()).toEqual([idOf("two")]);
});
