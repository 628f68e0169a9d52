import { describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { asId } from "../../../model/shared/id.ts";
import type { ClosedPorts } from "../../../model/task/closed-ports.ts";
import { isLive } from "../../../model/task/task.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { summarizeRoutes } from "../../features/ingress/api/summary.ts";
import { findProblems } from "../../problems/problem.ts";
import { computeItems } from "../scenario/items.ts";
import { RouteScenario, route } from "../scenario/routes.ts";
import { isUpToDate } from "./outdated.ts";

class Fixture extends RouteScenario {
  constructor(options = "") {
    super();
    const assigner = new Assigner(
      () => this.world.state,
      managerFeatures,
      (error) => expect.unreachable(String(error)),
    );
    this.world.onApplied = (changes) => {
      assigner.onCommit(changes);
      const key = `routes/${this.service.id}`;
      expect(assigner.getAssignments(asId("w1"))?.proxy?.get(key)?.item).toEqual(this.#items.get(key));
    };
    this.runAll(
      `create web constraint=node.hostname==w1 ${route("a.test", "tls=off")} onfail=pause order=stop-first ${options}`.trim(),
      "work",
    );
  }

  get #items() {
    return computeItems(this.world.state, asId("w1"));
  }

  get service() {
    return assertPresent(this.world.state.serviceByName("web"), "web");
  }

  get liveTasks() {
    return [...this.world.state.tasks()].filter(isLive);
  }

  get newestItem() {
    return this.#items.get(`task/${this.liveTasks.at(-1)?.id}`);
  }

  get backendPorts(): readonly number[] {
    const item = this.#items.get(`routes/${this.service.id}`);
    return item?.kind === "routes" ? item.routes.flatMap(({ backends }) => backends.map(({ port }) => port)) : [];
  }

  get routes() {
    return summarizeRoutes(this.world.state, [this.service], this.world.now);
  }

  reportNewest(state: "starting" | "running" | "failed", closedPorts?: ClosedPorts): void {
    const taskId = assertPresent(this.liveTasks.at(-1), "a task").id;
    const report = { taskId, state, timestamp: 0, message: state, ...(closedPorts && { closedPorts }) };
    this.world.observe({ kind: "reports", nodeId: asId("w1"), reports: [report] });
  }
}

const waiting = (port: number): ClosedPorts => ({ ports: [port], listeners: ["127.0.0.1:3000"] });
const overdue = (port: number): ClosedPorts => ({ ...waiting(port), isOverdue: true });
const cause = (port: number) =>
  expect.stringContaining(`route port ${port} does not accept connections: the container listens on 127.0.0.1:3000`);

describe("a closed route port", () => {
  test("that was open before is reported, and neither starts an update nor changes the backends", () => {
    const fixture = new Fixture("onfail=rollback");
    fixture.run("update web skein.http.port=4000");
    fixture.reportNewest("running", { ...overdue(4000), wasOpen: true });
    expect(fixture.routes).toMatchObject([
      { Status: "no-backends", Problems: [expect.stringContaining("route port 4000 stopped accepting connections")] },
    ]);
    expect([fixture.service.updateStatus, fixture.backendPorts]).toEqual([undefined, [4000]]);
  });

  test.each([
    ["onfail=pause", "paused"],
    ["onfail=continue", "paused"],
    ["onfail=rollback", "rollback_completed"],
  ])("fails an update once it is overdue, and the old task keeps serving (%s)", (action, state) => {
    const fixture = new Fixture(`order=start-first ${action}`);
    fixture.run("update web image=web:2");
    fixture.reportNewest("starting", waiting(3000));
    expect(fixture.service.updateStatus?.state).toBe("updating");
    fixture.reportNewest("starting", overdue(3000));
    expect(fixture.service.updateStatus).toMatchObject({ state, message: cause(3000) });
    expect(fixture.backendPorts).toEqual([3000]);
  });

  test("fails the retry of an update that is stuck on the same task", () => {
    const fixture = new Fixture("order=start-first");
    fixture.run("update web image=web:2");
    fixture.reportNewest("starting", overdue(3000));
    fixture.runAll("wait 1000", "retry web");
    expect(fixture.service.updateStatus).toMatchObject({ state: "paused", startedAt: fixture.world.now });
  });

  test("is ignored once a label change has corrected the port", () => {
    const fixture = new Fixture("order=start-first replicas=2");
    fixture.run("update web image=web:2 skein.http.port=81");
    fixture.reportNewest("starting", overdue(81));
    fixture.run("update web skein.http.port=80");
    expect(fixture.service.updateStatus?.state).toBe("updating");
  });

  test("fails a canary", () => {
    const fixture = new Fixture("skein.canary=1");
    fixture.run("update web image=web:2");
    fixture.reportNewest("starting", overdue(3000));
    expect(fixture.service.updateStatus).toMatchObject({ hold: { phase: "canary_failed" }, message: cause(3000) });
  });

  test("rolls back a label change without replacing the task", () => {
    const fixture = new Fixture("onfail=rollback");
    const [task] = fixture.liveTasks;
    fixture.run("update web skein.http.port=81");
    fixture.reportNewest("running", overdue(81));
    expect(fixture.service.updateStatus).toMatchObject({ state: "rollback_completed", message: cause(81) });
    expect([fixture.liveTasks.map(({ id }) => id), fixture.backendPorts]).toEqual([[task?.id], [3000]]);
  });

  test("keeps a label change in progress, and the old port in use, until the port opens", () => {
    const fixture = new Fixture();
    fixture.run("update web skein.http.port=81");
    fixture.reportNewest("running", waiting(81));
    expect([fixture.service.updateStatus?.state, fixture.backendPorts]).toEqual(["updating", [3000]]);
    expect(fixture.liveTasks.map((task) => isUpToDate(fixture.world.state, task))).toEqual([false]);
    fixture.reportNewest("running");
    expect([fixture.service.updateStatus?.state, fixture.backendPorts]).toEqual(["completed", [81]]);
  });

  test("does not expose the old port under other route options", () => {
    const fixture = new Fixture();
    fixture.run("update web skein.http.port=81 skein.http.host=public.test");
    fixture.reportNewest("running", waiting(81));
    expect(fixture.backendPorts).toEqual([]);
  });

  test("does not roll back an old label change when an upgraded node first reports the port", () => {
    const fixture = new Fixture("onfail=rollback");
    fixture.runAll("update web skein.http.port=81", "wait 86400000");
    fixture.reportNewest("running", overdue(81));
    expect(fixture.routes).toMatchObject([{ Port: 81, Status: "degraded" }]);
  });

  test("affects only its own route, and is reported as a problem", () => {
    const fixture = new Fixture("skein.http.b.host=b.test skein.http.b.port=81 skein.http.b.tls=off");
    fixture.reportNewest("running", overdue(81));
    expect(fixture.routes).toMatchObject([
      { Status: "ready", ReadyBackends: 1, Problems: [] },
      { Status: "no-backends", ReadyBackends: 0, Problems: [cause(81)] },
    ]);
    expect(fixture.backendPorts).toEqual([3000]);
    expect(findProblems(fixture.world.state, fixture.world.now)).toMatchObject([{ level: "error", cause: cause(81) }]);
  });
});

describe("the port of a task", () => {
  test("outlasts more failed updates than the revision history holds", () => {
    const fixture = new Fixture("order=start-first");
    fixture.run("update web skein.http.port=4000");
    for (let attempt = 2; attempt < 16; attempt += 1) {
      fixture.run(`update web image=web:${attempt} skein.http.port=${8000 + attempt}`);
      fixture.reportNewest("failed");
      expect(fixture.backendPorts).toEqual([4000]);
    }
    fixture.runAll("update web image=web:16", "work");
    expect(fixture.backendPorts).toEqual([8015]);
  });

  test("stays with an updated task while the update is rolled back", () => {
    const fixture = new Fixture("replicas=2 order=start-first rollback.order=start-first onfail=rollback");
    fixture.run("update web image=web:2 skein.http.port=8080");
    fixture.reportNewest("running");
    fixture.run("wait 5000");
    fixture.reportNewest("failed");
    expect(fixture.service.updateStatus?.state).toBe("rollback_started");
    expect(fixture.backendPorts.toSorted()).toEqual([3000, 8080]);
  });

  test("is the old port for a replica that is created during a held update", () => {
    const fixture = new Fixture("skein.canary=1");
    fixture.runAll("update web image=web:2 skein.http.port=8080", "update web image=web:3", "scale web 2", "work");
    expect(fixture.backendPorts.toSorted()).toEqual([3000, 3000, 8080]);
  });

  test("follows the label if the update keeps the task", () => {
    const fixture = new Fixture();
    fixture.run("update web constraint=node.role==worker skein.http.port=8080");
    expect(fixture.backendPorts).toEqual([8080]);
  });

  test("is optional for a route that only the newer spec has", () => {
    const fixture = new Fixture("skein.canary=1");
    fixture.runAll("update web image=web:2 skein.http.b.host=b.test skein.http.b.port=81", "work");
    expect(fixture.newestItem).not.toHaveProperty("optionalPorts");
    fixture.run("scale web 2");
    expect(fixture.newestItem).toMatchObject({ optionalPorts: [81] });
  });
});
