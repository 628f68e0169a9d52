import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

const id = "aaa1aaaaaaaaaaaaaaaaaaaaa";
let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.put("service", sample.service(id, sample.spec("web")));
});
afterEach(() => endpoint.stop());

test("submits stop, start and restart commands for a named service", async () => {
  for (const verb of ["stop", "start", "restart"]) {
    const reply = await endpoint.post(`/skein/v1/services/web/${verb}`, undefined);
    expect(reply).toMatchObject({ status: 200, value: { Warnings: null } });
  }
  expect(endpoint.manager.commands).toEqual([
    { kind: "stopService", id, stopped: true },
    { kind: "stopService", id, stopped: false },
    { kind: "restartService", id },
  ]);
});

test("returns 404 for an unknown service", async () => {
  const reply = await endpoint.post("/skein/v1/services/nobody/stop", undefined);
  expect(reply).toMatchObject({ status: 404, value: { message: "service nobody not found" } });
});

test("lists revisions and rolls back to a given revision", async () => {
  const [first, second, third] = [sample.spec("web"), sample.spec("web", { Labels: { a: "b" } }), sample.spec("web")];
  const running = { number: 2, at: sample.at };
  const rest = [
    { number: 1, at: sample.at, spec: first, specVersion: 1 },
    { number: 3, at: sample.at, spec: third, specVersion: 1 },
  ];
  endpoint.manager.put("service", sample.service(id, second, { revision: running, revisions: rest }));
  const { status, value } = await endpoint.get("/skein/v1/services/web/history");
  expect(status).toBe(200);
  expect(value).toMatchObject([
    { Revision: 3, Running: false, Changes: ["labels"], Spec: { Name: "web" } },
    { Revision: 2, Running: true, Changes: ["labels"], Spec: { Labels: { a: "b" } } },
    { Revision: 1, Running: false, Changes: ["created"] },
  ]);
  expect(await endpoint.post("/skein/v1/services/web/rollback?to=1", undefined)).toMatchObject({ status: 200 });
  expect(endpoint.manager.commands).toEqual([{ kind: "rollBackService", id, revision: 1 }]);
  const wrong = await endpoint.post("/skein/v1/services/web/rollback?to=previous", undefined);
  expect(wrong).toMatchObject({ status: 400, value: { message: "invalid revision 'previous'" } });
});

test("previews a rebalance on GET and starts it on POST", async () => {
  const status = { state: "completed", startedAt: sample.at, endedAt: sample.at, message: "moved 1 task" } as const;
  const web = sample.service(id, sample.spec("web"), { rebalance: status });
  endpoint.manager.put("service", web);
  endpoint.manager.put("task", sample.task("taskonetaskonetaskonetask", web));
  expect(await endpoint.get("/skein/v1/services/web/rebalance")).toMatchObject({
    status: 200,
    value: {
      Status: { State: "completed", Message: "moved 1 task", Auto: false },
      Moves: [{ TaskID: "taskonetaskonetaskonetask", To: "to" }],
    },
  });
  expect(await endpoint.post("/skein/v1/services/web/rebalance", undefined)).toMatchObject({ status: 200 });
  expect(endpoint.manager.commands).toEqual([{ kind: "rebalanceService", id }]);
});
