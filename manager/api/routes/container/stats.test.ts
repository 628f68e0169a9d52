import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { json, text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { Task } from "../../../../model/task/task.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.rows = endpoint.manager.view();
  endpoint.engine.replyTo = () => ({ status: 200, value: [] });
  for (const stack of ["shop", "bank"]) endpoint.manager.put("task", createTask(stack));
});
afterEach(() => endpoint.stop());

function createTask(stack: string): Task {
  const task = sample.task(stack, sample.service(stack, sample.spec(stack, { Labels: { [stackLabel]: stack } })));
  return { ...task, nodeId: asId("far"), status: { ...task.status, containerId: stack } };
}

/** Sends the same requests as one invocation of the docker CLI. */
async function command(name = "Docker-Client/28.2.2 (linux)") {
  const options = {
    socketPath: endpoint.socketPath,
    agent: new Agent({ keepAlive: true }),
    headers: { "user-agent": name },
  };
  const request = (path: string) => new Promise<IncomingMessage>((resolve) => get({ ...options, path }, resolve));
  await text(await request("/_ping"));
  return {
    events: () => request(`/events?filters=${encodeURIComponent('{"type":{"container":true}}')}`),
    list: async () => await json(await request("/containers/json")),
  };
}

test("lists tasks on other nodes only for `docker stats`", async () => {
  const stats = await command();
  await stats.events();
  expect(await (await command()).list()).toEqual([]);
  expect(await stats.list()).toMatchObject([{ Id: "shop" }, { Id: "bank" }]);
});

test("lists only local containers for clients other than `docker stats`", async () => {
  const other = await command("Traefik");
  await other.events();
  expect(await other.list()).toEqual([]);
});

test("`docker stats` includes only tasks of the caller's stacks", async () => {
  endpoint.caller = { name: "ann", role: "view", stacks: ["shop", "blog"] };
  const stats = await command();
  const events = await stats.events();
  expect(await stats.list()).toMatchObject([{ Id: "shop" }]);
  const commit = (id: string, row?: Task): void => {
    for (const listener of endpoint.node.commitListeners)
      listener([{ change: { table: "task", id, ...(row && { row }) }, at: 0 }]);
  };
  const next = async (): Promise<unknown> => JSON.parse(String((await once(events, "data"))[0]));
  for (const stack of ["mail", "blog"]) commit(stack, createTask(stack));
  expect(await next()).toMatchObject({ Action: "start", Actor: { ID: "blog" } });
  for (const stack of ["bank", "shop"]) commit(stack);
  expect(await next()).toMatchObject({ Action: "die", Actor: { ID: "shop" } });
});
