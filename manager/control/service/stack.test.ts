import { describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";

/*
 * Simulates two concurrent deploys of one stack. Both deploys read the services before either deploy writes. The tests
 * send the same requests that the docker CLI sends in that case.
 */

const labels = { "com.docker.stack.namespace": "shop" };

function fileSpec(args: readonly string[] = [], more: Partial<ServiceSpec> = {}): ServiceSpec {
  const spec = serviceSpec("shop_web", ["network=shop_default", ...args]);
  return { ...spec, Labels: { ...spec.Labels, ...labels, "com.docker.stack.image": "web" }, ...more };
}

const network = { ...networkSpec("shop_default", []), Labels: labels };
const payload = { Name: "shop_key", Labels: labels, Data: "eA==" };
const creations = (args: readonly string[] = []): readonly Command[] => [
  { kind: "createNetwork", spec: network },
  { kind: "createSecret", spec: payload },
  { kind: "createConfig", spec: payload },
  { kind: "createService", spec: fileSpec(args) },
];

function getWarnings(results: readonly (SkeinError | CommandResult)[]): readonly unknown[] {
  return results.map((result) => (result instanceof SkeinError ? `${result.http} ${result.clientText}` : result.id));
}

const web = (harness: TestLeader) => assertPresent(harness.state.serviceByName("shop_web"), "the service");

/** Builds an update from a client that last read the service at `version`. */
const update = (harness: TestLeader, version: number, spec: ServiceSpec): Command => ({
  kind: "updateService",
  id: web(harness).id,
  version,
  spec,
  registryAuthFrom: "spec",
  rollback: false,
});

describe("creating an object that a concurrent deploy has already created", () => {
  test.each([
    ["in the same planning cycle", true],
    ["in an earlier planning cycle", false],
  ])("returns the existing object when it was created %s", (_, isSameCycle) => {
    const harness = new TestLeader();
    const cycles = isSameCycle ? [[...creations(), ...creations()]] : [creations(), creations()];
    const ids = cycles.flatMap((commands) => getWarnings(harness.turn(commands).results));
    expect(ids.slice(4)).toEqual(ids.slice(0, 4));
    expect(new Set(ids).size).toBe(4);
    expect(web(harness).previousSpec).toBeUndefined();
    expect(harness.replan()).toEqual([]);
  });

  test.each([
    ["in the same planning cycle", true],
    ["in an earlier planning cycle", false],
  ])("replaces the existing service's spec when the specs differ (service created %s)", (_, isSameCycle) => {
    const harness = new TestLeader();
    const other = creations(["image=web:2", "replicas=3"]);
    const cycles = isSameCycle ? [[...creations(), ...other]] : [creations(), other];
    const ids = cycles.flatMap((commands) => getWarnings(harness.turn(commands).results));
    expect(ids[7]).toBe(ids[3]);
    expect(web(harness).spec).toMatchObject({
      Mode: { Replicated: { Replicas: 3 } },
      TaskTemplate: { ContainerSpec: { Image: "web:2" } },
    });
    expect(harness.replan()).toEqual([]);
  });

  test("fails when the existing object conflicts with the request", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const foreign = { "com.docker.stack.namespace": "other" };
    const refused: readonly Command[] = [
      { kind: "createNetwork", spec: { ...network, Labels: {} } },
      { kind: "createSecret", spec: { ...payload, Data: "eQ==" } },
      { kind: "createConfig", spec: { ...payload, Labels: foreign } },
      { kind: "createConfig", spec: { ...payload, Name: "SHOP_key" } },
      { kind: "createService", spec: fileSpec([], { Labels: { ...foreign, "com.docker.stack.image": "web" } }) },
      { kind: "createService", spec: fileSpec([], { Labels: labels }) },
      { kind: "createService", spec: fileSpec([], { Name: "shop_Web" }) },
    ];
    const results = getWarnings(harness.turn(refused).results);
    expect(results.filter((result) => !/^409 .*already exists$/.test(String(result)))).toEqual([]);
  });

  test("rejects a network that a concurrent deploy has created with other settings", () => {
    const harness = new TestLeader();
    harness.mustRun({ kind: "createNetwork", spec: network });
    const second = harness.turn([{ kind: "createNetwork", spec: { ...network, Internal: true } }]).results;
    expect(getWarnings(second)).toEqual([expect.stringMatching(/^409 .*already exists$/)]);
    expect(harness.state.networkByName(network.Name)?.spec).toEqual(network);
  });

  test("applies the second deploy's labels", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const Labels = { ...labels, a: "1" };
    harness.mustRun({ kind: "createSecret", spec: { ...payload, Labels } });
    expect([...harness.state.secrets()].map(({ spec }) => spec.Labels)).toEqual([Labels]);
  });
});

describe("an update based on a stale version", () => {
  test("accepts a stale update that comes from a compose file", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const { version } = web(harness).meta;
    harness.mustRun(update(harness, version, fileSpec(["image=web:2", "force"])));
    harness.mustRun(update(harness, version, fileSpec(["image=web:3"])));
    expect(web(harness).spec.TaskTemplate).toMatchObject({ ContainerSpec: { Image: "web:3" }, ForceUpdate: 1 });
  });

  test("rejects a stale update from a compose deploy that has overwrite disabled", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const { version } = web(harness).meta;
    const later = fileSpec(["image=web:2"]);
    harness.mustRun(update(harness, version, later));
    const waited = (spec: ServiceSpec): readonly Command[] => [
      { ...update(harness, version, spec), overwrite: false } as Command,
      { kind: "createService", spec, overwrite: false },
    ];
    const refused = "500 rpc error: code = Unknown desc = update out of sequence";
    expect(getWarnings(harness.turn(waited(fileSpec())).results)).toEqual([refused, refused]);
    expect(getWarnings(harness.turn(waited(later)).results)).toEqual([undefined, web(harness).id]);
    expect(web(harness).spec.TaskTemplate.ContainerSpec.Image).toBe("web:2");
  });

  test("rejects a stale update when the client read and modified the stored spec", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const { spec, meta } = web(harness);
    harness.mustRun(update(harness, meta.version, fileSpec(["image=web:2"])));
    const scaled = { ...spec, Mode: { Replicated: { Replicas: 5 } } };
    expect(getWarnings(harness.turn([update(harness, meta.version, scaled)]).results)).toEqual([
      "500 rpc error: code = Unknown desc = update out of sequence",
    ]);
  });

  test("accepts a stale update that changes only the labels of a secret", () => {
    const harness = new TestLeader();
    harness.turn(creations());
    const [secret] = harness.state.secrets();
    const { id, meta } = assertPresent(secret, "the secret");
    const relabel = (a: string): Command => {
      const spec = { ...payload, Labels: { ...labels, a } };
      return { kind: "updateSecret", id: asId(id), version: meta.version, spec };
    };
    expect(getWarnings(harness.turn([relabel("1"), relabel("2")]).results)).toEqual([undefined, undefined]);
    expect([...harness.state.secrets()][0]?.spec.Labels).toEqual({ ...labels, a: "2" });
  });
});
