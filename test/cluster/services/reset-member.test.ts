import { existsSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { until } from "../harness/cluster.ts";
import { VolumeCluster } from "../harness/volume-cluster.ts";

const world = new VolumeCluster();
const cli = (line: string) => skein(line.split(" "), { host: `unix://${world.node("m1").socket}` });
const failure = (text: string) => ({ exitCode: 1, stderr: expect.stringContaining(text) });

beforeAll(async () => {
  await world.setUp();
  await world.setAvailability("m1", "active");
});
afterAll(() => world.cluster.close());

async function listRunning(service: string): Promise<readonly string[]> {
  const { stdout } = await cli(`service ps ${service} --format {{.Node}}/{{.ID}}/{{.CurrentState}}`);
  return (stdout.match(/^\w+\/\w+(?=\/Running)/gm) ?? []).toSorted();
}

async function untilRunning(service: string): Promise<readonly string[]> {
  return await until("three members", async () => {
    const running = await listRunning(service);
    return running.length === 3 && running;
  });
}

/** Returns the name of the volume on w1, which has the file `row`. */
async function createMembers(service: string, source: string): Promise<string> {
  const { status } = await world.request("POST", "/services/create", {
    Name: service,
    Labels: { "skein.min-available": "0" },
    Mode: { Replicated: { Replicas: 3 } },
    TaskTemplate: {
      Placement: { MaxReplicas: 1 },
      ContainerSpec: {
        Image: "busybox",
        Hostname: "member-{{.Task.Slot}}",
        Mounts: [{ Type: "volume", Source: source, Target: "/data" }],
      },
    },
  });
  expect(status).toBe(201);
  await untilRunning(service);
  let name = "";
  for (const node of ["m1", "w2", "w1"]) {
    const listCopies = async () => (await cli(`volume ls -q --node ${node}`)).stdout.split("\n");
    name = await until("the volume", async () => (await listCopies()).find((each) => each.startsWith(service)));
    await world.node(node).engine.createVolume(name, {});
    writeFileSync(world.path(node, name, "row"), "");
    world.node(node).engine.volumeStore.set(name, "data");
    await until("the report", async () => (await world.copies(name))[node]?.Content === "data");
  }
  return name;
}

test.each([
  ["db", "db-{{.Task.Slot}}"],
  ["queue", "queue_data"],
])("resets one member of %s, while the others keep running", async (service, source) => {
  const name = await createMembers(service, source);
  const [first, own, last] = await listRunning(service);
  expect(await cli(`volume forget --yes ${name} --node w1`)).toMatchObject(
    failure(`run "skein volume reset ${name} --node w1"`),
  );
  expect(await cli(`volume reset ${name} --node w1`)).toMatchObject(failure("add --yes"));
  expect(await cli(`volume reset --yes ${name} --node w1`)).toEqual({ exitCode: 0, stdout: `${name}\n`, stderr: "" });
  const running = await untilRunning(service);
  expect(running).toEqual([first, expect.stringMatching(/^w1\//), last]);
  expect([running[1] === own, existsSync(world.path("w1", name, "row"))]).toEqual([false, false]);
});

test("leaves no member stopped when another volume is missing or is not a member's", async () => {
  await world.createService("single");
  const name = await createMembers("cache", "cache-{{.Task.Slot}}");
  const before = await listRunning("cache");
  expect(await cli(`volume reset --yes ${name} typo --node w1`)).toMatchObject(failure("node w1 has no volume typo"));
  expect(await listRunning("cache")).toEqual(before);
  expect(await cli(`volume reset --yes ${name} single_data --node w1`)).toMatchObject({
    ...failure("three or more members"),
    stdout: `${name}\n`,
  });
  expect(await untilRunning("cache")).not.toEqual(before);
});
