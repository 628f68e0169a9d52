import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { ComposeProject, ComposeTakeover } from "../../../../model/stack/compose-takeover.ts";
import { createDraft } from "../../../store/draft.ts";
import { cancelUnfinishedRevisions } from "../control/submit.ts";
import { deployer, StackClient } from "../test/client.ts";
import { StackCluster } from "../test/cluster.ts";

/* The rules that test/cluster/services/compose-takeover.test.ts cannot reach through the CLI. */

const settings = { env: [], imageEnv: [], command: [], imageCommand: [] };
const container = { id: "c", name: "shop-web-1", service: "web", image: "web:1", restartPolicy: "always", settings };
let cluster: StackCluster;

beforeEach(() => {
  cluster = new StackCluster();
});

const getTakeover = (): ComposeTakeover => assertPresent(cluster.world.state.stack("shop")?.takeover, "the takeover");

function submit({ isRunning = true, restartPolicy = "always", image = "web:1" } = {}): unknown {
  const containers = [{ ...container, isRunning, restartPolicy, dependsOn: [], ports: [], openPorts: [], mounts: [] }];
  const project: ComposeProject = { name: "shop", directory: "/srv/shop", containers };
  const services = cluster.admin.toServices({ web: `image=${image}` }).map(({ Spec }) => ({
    spec: { ...Spec, TaskTemplate: { ...Spec.TaskTemplate, Networks: [] } },
    dependsOn: [],
  }));
  const content = { services, networks: [], secrets: [], configs: [], warnings: [] };
  const command: Command = { kind: "deployStack", id: "shop", ...content, takeover: { project, nodeId: asId("m1") } };
  return cluster.world.turn([command]).results[0];
}

/** Submits what the controller would, after the node has replied. */
function advance(times: number): void {
  for (let left = times; left > 0; left -= 1) {
    const { phase, startedAt } = getTakeover();
    cluster.world.mustRun({ kind: "advanceTakeover", id: "shop", phase, startedAt, failures: [] });
  }
}

test("denies a takeover to a user without privileged access", async () => {
  const deploy = new StackClient(cluster.world, deployer).deploy(
    { web: "" },
    { Takeover: { Project: "shop", NodeID: "m1" } },
  );
  await expect(deploy).rejects.toThrow("permission to take over a Compose project");
});

test("fails a takeover whose node never replies, without creating a service", async () => {
  submit();
  await cluster.finish();
  expect(cluster.world.state.stack("shop")?.revisions).toMatchObject([
    { error: "timed out waiting for m1 to pull the images" },
  ]);
  advance(1);
  expect([getTakeover().phase, [...cluster.world.state.services()]]).toEqual(["undoing", []]);
});

test("does not store the environment variables of Compose's containers", () => {
  submit();
  expect(getTakeover().project.containers[0]).not.toHaveProperty("settings");
});

test("ignores the reply to an earlier phase", () => {
  submit();
  const { phase, startedAt } = getTakeover();
  advance(1);
  cluster.world.mustRun({ kind: "advanceTakeover", id: "shop", phase, startedAt, failures: [] });
  expect(getTakeover().phase).toBe("stopping");
});

test("keeps the services after a restore of the cluster state, because the takeover may have succeeded since", () => {
  submit();
  advance(2);
  const draft = createDraft(cluster.world.state);
  cancelUnfinishedRevisions(draft, cluster.world.now);
  expect(draft.stack("shop")?.takeover?.phase).toBe("done");
});

test("keeps the services of a failed deploy, and accepts the next deploy, if the project was not running", async () => {
  submit({ isRunning: false, image: "web:bad" });
  advance(2);
  await cluster.finish();
  advance(1);
  expect([cluster.states, getTakeover().phase]).toEqual([["failed"], "starting"]);
  await cluster.deploy({ web: "" });
  expect([cluster.runningImages, getTakeover().phase]).toEqual([["web:1"], "done"]);
});

test("keeps the original restart policies if a takeover follows a removal that the node has not finished", async () => {
  submit();
  advance(2);
  await cluster.finish();
  cluster.world.mustRun({ kind: "removeService", id: cluster.getService("web").id });
  advance(1);
  expect(getTakeover().phase).toBe("releasing");
  expect(submit({ isRunning: false, restartPolicy: "no" })).not.toBeInstanceOf(SkeinError);
  expect(getTakeover()).toMatchObject({ phase: "preparing", project: { containers: [{ restartPolicy: "always" }] } });
});
