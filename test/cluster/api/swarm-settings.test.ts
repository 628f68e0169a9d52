import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { sendRequest, TestCluster } from "../harness/cluster.ts";
import { startSwarm } from "../harness/rotation.ts";

test("keeps the settings that a swarm update omits, and removes settings with an empty value", async () => {
  const cluster = new TestCluster();
  onTestFinished(() => cluster.close());
  const [manager] = await startSwarm(cluster, 1, 0);
  const read = async () => (await manager.request("GET", "/swarm")).body;
  const update = async (Labels?: object): Promise<number> => {
    const { Version, Spec } = await read();
    return (await manager.request("POST", `/swarm/update?version=${Version.Index}`, { ...Spec, Labels })).status;
  };
  const settings = { "skein.name": "prod", "skein.log-archive-size": "2g" };
  expect([await update({ ...settings, team: "a" }), await update()]).toEqual([200, 200]);
  expect((await read()).Spec.Labels).toEqual(settings);
  expect([await update({ "skein.log-archive-size": "" }), await update({ "skein.encrypt": "" })]).toEqual([200, 400]);
  expect((await read()).Spec.Labels).toEqual({ "skein.name": "prod" });
  await skein(["swarm", "update", "--name", ""], { host: `unix://${manager.socket}` });
  expect((await read()).Spec.Labels).toEqual({});
});

test("tells a CLI that removes the cluster's name by omitting the label to upgrade, and changes nothing", async () => {
  const cluster = new TestCluster();
  onTestFinished(() => cluster.close());
  const [manager] = await startSwarm(cluster, 1, 0);
  await skein(["swarm", "update", "--name", "prod"], { host: `unix://${manager.socket}` });
  const { Version, Spec } = (await manager.request("GET", "/swarm")).body;
  const update = (headers: object) => {
    const target = { socketPath: manager.socket, method: "POST", path: `/swarm/update?version=${Version.Index}` };
    return sendRequest(
      { ...target, headers: { "idempotency-key": randomUUID(), ...headers } },
      { ...Spec, Labels: {} },
    );
  };
  expect(await update({})).toMatchObject({
    status: 400,
    body: { message: expect.stringContaining("upgrade the CLI") },
  });
  expect(await update({ "user-agent": "ansible" })).toMatchObject({ status: 200 });
  expect((await manager.request("GET", "/swarm")).body.Spec.Labels).toEqual({ "skein.name": "prod" });
});
