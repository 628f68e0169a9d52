import { beforeEach, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { asId } from "../../../model/shared/id.ts";
import { Assigner } from "../../assign/assigner.ts";
import { buildUsedVolumes } from "../../assign/used-volumes.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { VirtualLeader } from "../../io/controller/test/virtual-leader.ts";
import { RouteScenario, route } from "../../plan/scenario/routes.ts";
import { StackClient } from "../stacks/test/client.ts";
import { assignments } from "./assignments.ts";
import { createDiskController } from "./io/disk-controller.ts";

let scenario: RouteScenario;
beforeEach(() => {
  scenario = new RouteScenario();
});

const onW1 = "constraint=node.hostname==w1";
const deployProduction = (web: string) => new StackClient(scenario.world, undefined, "shop").deploy({ web });
const deployPreview = (web: string) =>
  new StackClient(scenario.world, undefined, "shop--pr1").deploy({ web }, { Preview: {} });
const getService = (stack: string) => assertPresent(scenario.world.state.serviceByName(`${stack}_web`), stack);

test("gives only the tasks of a preview the highest OOM score", async () => {
  await deployProduction(onW1);
  await deployPreview(onW1);
  const { own } = assertPresent(
    new Assigner(() => scenario.world.state, managerFeatures).getAssignments(asId("w1")),
    "w1",
  );
  const scores = [...own.values()].flatMap((item) =>
    item.kind === "task" ? [[item.serviceName, item.spec.ContainerSpec.OomScoreAdj]] : [],
  );
  expect(Object.fromEntries(scores)).toEqual({ shop_web: undefined, "shop--pr1_web": 1_000 });
});

test("keeps no task of a preview available during a drain", async () => {
  await deployPreview("replicas=2 skein.min-available=2");
  expect(getService("shop--pr1").spec.Labels["skein.min-available"]).toBe("0");
  expect(scenario.run("update shop--pr1_web skein.min-available=1")).toContain("must not delay a drain");
});

test("lets the parent stack cover the host of a preview with a wildcard", async () => {
  await deployPreview(route("pr1-preview.shop.test"));
  await deployProduction(route("*.shop.test"));
  await deployPreview(route("pr1-preview.shop.test,pr1-preview-api.shop.test"));
  expect(getService("shop").spec.Labels["skein.http.host"]).toBe("*.shop.test");
  expect(getService("shop--pr1").spec.Labels["skein.http.host"]).toContain("api");
});

test("lets another stack add a wildcard above a preview, but lets no new preview into that wildcard", async () => {
  await deployPreview(route("pr1-preview.shop.test"));
  expect(scenario.run(`create other ${route("pr1-preview.shop.test", "path=/a")}`)).toContain("is in use");
  scenario.run(`create other ${route("*.shop.test")}`);
  expect(scenario.world.state.serviceByName("other")).toBeDefined();
  await expect(deployPreview(route("pr1-preview-api.shop.test"))).rejects.toThrow("is in use");
});

test("applies the protection of the parent's wildcard to a preview, and follows its changes", async () => {
  const assigner = new Assigner(() => scenario.world.state, managerFeatures);
  scenario.world.onApplied = (changes) => void assigner.onCommit(changes);
  const getAssigned = () =>
    assigner.getAssignments(asId("w1"))?.proxy?.get(`routes/${getService("shop--pr1").id}`)?.item;
  await deployProduction(route("*.shop.test", "allow=192.0.2.0/24"));
  await deployPreview(route("pr1-preview.shop.test"));
  expect(getAssigned()).toMatchObject({ routes: [{ allow: ["192.0.2.0/24"] }] });
  scenario.run("update shop_web skein.http.allow=192.0.2.1");
  expect(getAssigned()).toMatchObject({ routes: [{ allow: ["192.0.2.1"] }] });
});

test.each(["update shop_web skein.http.host=www.shop.test", "rm shop_web"])(
  "closes a preview until its next deploy when its parent's protected wildcard ends with: %s",
  async (line) => {
    const assigner = new Assigner(() => scenario.world.state, managerFeatures);
    scenario.world.onApplied = (changes) => void assigner.onCommit(changes);
    const getAssigned = () =>
      assigner.getAssignments(asId("w1"))?.proxy?.get(`routes/${getService("shop--pr1").id}`)?.item;
    await deployProduction(route("*.shop.test", "allow=192.0.2.0/24"));
    await deployPreview(route("pr1-preview.shop.test"));
    expect(getAssigned()).not.toHaveProperty("routes.0.maintenance");
    scenario.run(line);
    expect(getAssigned()).toHaveProperty("routes.0.maintenance");
    if (line.startsWith("rm")) scenario.run("rm shop_web-skein-reserved");
    await deployPreview(route("pr1-preview.shop.test", "allow=inherit"));
    expect(getAssigned()).toHaveProperty("routes.0.hosts");
    expect(getAssigned()).not.toHaveProperty("routes.0.maintenance");
  },
);

test("moves the port of a preview when production asks for that port", async () => {
  const listPorts = (stack: string) => getService(stack).endpoint.ports.map(({ PublishedPort }) => PublishedPort);
  await deployPreview("port=0:80");
  expect(listPorts("shop--pr1")).toEqual([30_000]);
  await deployProduction("port=30000:80");
  expect([listPorts("shop"), listPorts("shop--pr1")]).toEqual([[30_000], [30_001]]);
});

test("stops a preview, but not production, when the disk of their node is nearly full", async () => {
  await deployProduction(onW1);
  await deployPreview(onW1);
  const leader = new VirtualLeader(scenario.world, (port) => [createDiskController(port)]);
  onTestFinished(() => leader.stop());
  const listStopped = () => ["shop", "shop--pr1"].filter((stack) => isStopped(getService(stack).spec));
  scenario.describe("w2", { fullDisks: ["/var/lib/docker"] });
  await leader.clock.advance(5_000);
  expect(listStopped()).toEqual([]);
  scenario.describe("w1", { fullDisks: ["/var/lib/docker"] });
  await leader.clock.advance(5_000);
  expect(listStopped()).toEqual(["shop--pr1"]);
});

test("limits the stop grace period of a preview, so that a drain does not wait for it", async () => {
  await deployPreview(onW1);
  const { state } = scenario.world;
  const task = assertPresent([...state.tasks()][0], "the task");
  const { own } = assertPresent(new Assigner(() => state, managerFeatures).getAssignments(asId("w1")), "w1");
  const item = assertPresent(
    [...own.values()].find((each) => each.kind === "task"),
    "the assignment",
  );
  const getAssigned = (StopGracePeriod: number) => {
    const spec = { ...item.spec, ContainerSpec: { ...item.spec.ContainerSpec, StopGracePeriod } };
    return assignments.extendTask?.(state, undefined, task, { ...item, spec }).spec.ContainerSpec.StopGracePeriod;
  };
  expect([getAssigned(1e9), getAssigned(3_600e9)]).toEqual([1e9, 60e9]);
});

test("does not advise a random port for the database of a preview, which would be rejected too", async () => {
  await expect(deployPreview("port=5432:5432")).rejects.toThrow(/port 5432 is fixed: set "ports: !reset \[\]"$/);
});

test.each(["", " force"])("lets a node leave and be removed%s although it stores a preview's data", async (force) => {
  const run = (lines: string) => lines.split("; ").map((line) => scenario.run(line));
  run("store w1; holds w1");
  const client = new StackClient(scenario.world, undefined, "shop--pr1");
  const VolumeOptions = { Labels: { [stackLabel]: "shop--pr1" } };
  const Mounts = [{ Type: "volume", Source: "shop--pr1_data", Target: "/data", VolumeOptions }] as const;
  const Services = client.toServices({ web: onW1 }).map(({ Spec, ...service }) => {
    const ContainerSpec = { ...Spec.TaskTemplate.ContainerSpec, Mounts };
    return { ...service, Spec: { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, ContainerSpec } } };
  });
  await client.deploy({}, { Services, Preview: {} });
  run("work; holds w1 shop--pr1_data");
  expect.soft(buildUsedVolumes(scenario.world.state, asId("w1")).usedVolumes).toMatchObject([{ isNeeded: false }]);
  run("kill w1");
  scenario.world.mustRun({ kind: "removeNode", id: asId("w1"), force: force !== "" });
  expect(scenario.world.state.node(asId("w1"))).toBeUndefined();
});
