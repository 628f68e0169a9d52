import { beforeEach, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../base/id.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { VirtualLeader } from "../../io/controller/test/virtual-leader.ts";
import { RouteScenario, route } from "../../plan/scenario/routes.ts";
import { StackClient } from "../stacks/test/client.ts";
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

test("lets only the parent stack cover the host of a preview with a wildcard", async () => {
  await deployPreview(route("pr1-preview.shop.test"));
  expect(scenario.run(`create other ${route("*.shop.test")}`)).toContain("is in use");
  await deployProduction(route("*.shop.test"));
  await deployPreview(route("pr1-preview.shop.test,pr1-preview-api.shop.test"));
  expect(getService("shop").spec.Labels["skein.http.host"]).toBe("*.shop.test");
  expect(getService("shop--pr1").spec.Labels["skein.http.host"]).toContain("api");
});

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
