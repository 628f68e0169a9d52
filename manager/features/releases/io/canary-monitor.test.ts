import { describe, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { TaskTraffic } from "../../../../model/http/node-status.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isAvailable } from "../../../../model/task/task.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { computeItems } from "../../../plan/scenario/items.ts";
import { nodeStatus } from "../../../plan/scenario/leader.ts";
import { ScenarioRunner } from "../../../plan/scenario/runner.ts";
import { findProblems } from "../../../problems/problem.ts";
import { createCanaryController } from "./canary-monitor.ts";

const route = "skein.http.host=shop.test skein.http.port=80 skein.http.tls=off";
const periodMs = 2_000;

/**
 * A test fixture with a two-replica service whose update is waiting for promotion. The test writes the proxy's
 * counters.
 */
class Fixture {
  readonly script = new ScenarioRunner();
  readonly world = this.script.world;
  isProxyDown = false;
  silentNode = "";
  counters: Omit<TaskTraffic, "address"> = {
    epoch: "1",
    attempts: 70,
    responses: 60,
    responses5xx: 50,
    streams: 7,
    downloads: 2,
    cancelled: 3,
    active: 0,
    isUnreachable: false,
  };
  #leader = this.#elect();
  #responses = 0;

  constructor(options: string) {
    const description = { ...assertPresent(this.world.state.node(asId("m1"))?.description, "m1"), proxy: {} };
    this.world.observe({ ...nodeStatus(asId("m1"), "ready"), description });
    this.run(`create web replicas=2 skein.canary=1 onfail=pause ${options}`, "work", "update web image=web:2", "work");
  }

  changeLeader(): void {
    this.#leader.stop();
    this.#leader = this.#elect();
  }

  #elect(): VirtualLeader {
    return new VirtualLeader(this.world, (port) => [
      createCanaryController({
        ...port,
        queryClientOf: (node) => ({
          supports: () => true,
          sendQuery: async () => {
            if (this.isProxyDown || node === this.silentNode) throw new Error("no reply");
            return [{ ...this.counters, address: this.#getAddress("canary") }, this.#oldCounters];
          },
        }),
      }),
    ]);
  }

  run(...lines: readonly string[]): void {
    for (const line of lines) this.script.run(line);
  }

  get service() {
    return assertPresent(this.world.state.serviceByName("web"), "web");
  }

  /** Counts requests that a canary task or an old task has served. */
  respond(by: "canary" | "old", status: number, count: number): void {
    if (by === "canary") this.count({ attempts: count, responses: count, responses5xx: status >= 500 ? count : 0 });
    this.#responses += count;
  }

  count(
    added: Partial<
      Record<"attempts" | "responses" | "responses5xx" | "streams" | "downloads" | "cancelled" | "active", number>
    >,
  ): void {
    for (const [field, amount] of Object.entries(added))
      this.counters = { ...this.counters, [field]: this.counters[field as keyof typeof added] + amount };
  }

  get #oldCounters() {
    const length = this.#responses;
    return { address: this.#getAddress("old"), epoch: "1", attempts: length, responses: length, responses5xx: length };
  }

  #getAddress(of: "canary" | "old"): string | undefined {
    const tasks = [...this.world.state.tasks()].filter(isAvailable);
    return tasks.find(({ role }) => (role.kind === "canary") === (of === "canary"))?.gatewayAddress;
  }

  /** Returns the canary phase while the update is waiting for promotion, and the update state afterwards. */
  async checkAfter(ms: number): Promise<string | undefined> {
    this.run(`wait ${ms}`);
    // Run exactly one check, at the current time.
    this.world.now -= periodMs;
    await this.#leader.clock.skip(periodMs);
    expect(this.#leader.logs).toEqual([]);
    return this.service.updateStatus?.hold?.phase ?? this.service.updateStatus?.state;
  }

  get audit(): readonly string[] {
    const changes = [...this.world.state.auditBatches()].flatMap((batch) => batch.changes);
    return changes
      .filter(({ isAutomatic }) => isAutomatic)
      .map(({ by, asked, details }) => `${by}: ${asked}: ${details}`);
  }
}

test("promotes a service without routes once its canary task has stayed up for the whole period", async () => {
  const fixture = new Fixture("skein.canary.promote-after=1m skein.canary.max-restarts=1");
  expect(await fixture.checkAfter(59_000)).toBe("canary_observing");
  fixture.run("report web.1b=failed:1");
  expect(await fixture.checkAfter(70_000)).toBe("canary_starting");
  fixture.run("work");
  expect(await fixture.checkAfter(59_000)).toBe("canary_observing");
  expect(await fixture.checkAfter(1_000)).toBe("updating");
  expect(fixture.audit).toEqual(["skein.canary: service promote web: healthy for 1m"]);
});

test("counts each response of the canary task once, and ignores old tasks and earlier requests", async () => {
  const fixture = new Fixture(`${route} skein.canary.promote-after=1m`);
  fixture.respond("canary", 500, 30);
  await fixture.checkAfter(0);
  fixture.respond("old", 500, 30);
  fixture.respond("canary", 502, 1);
  fixture.respond("canary", 404, 9);
  expect(await fixture.checkAfter(30_000)).toBe("canary_observing");
  fixture.respond("canary", 200, 10);
  expect(await fixture.checkAfter(30_000)).toBe("updating");
  expect(fixture.audit).toEqual([
    "skein.canary: service promote web: healthy for 1m; 1 of 20 responses had a 5xx status",
  ]);
});

test("rolls back before the period ends when many responses are errors", async () => {
  const fixture = new Fixture(`${route} skein.canary.promote-after=10m onfail=rollback`);
  await fixture.checkAfter(0);
  fixture.respond("canary", 200, 90);
  fixture.respond("canary", 500, 10);
  expect(await fixture.checkAfter(2_000)).toBe("rollback_completed");
  expect(fixture.service.spec.TaskTemplate.ContainerSpec.Image).toBe("web:1");
  expect(fixture.audit).toEqual(["skein.canary: canary abort web: 10 of 100 responses had a 5xx status (limit: 5%)"]);
  const titles = (now: number) => findProblems(fixture.world.state, now).map(({ title }) => title);
  expect(titles(fixture.world.now)).toEqual(["The canary of web failed, and the update was rolled back"]);
  expect(titles(fixture.world.now + 3_600_000)).toEqual(titles(fixture.world.now));
});

test("waits until the observation period ends before failing a canary that returned only a few errors", async () => {
  const fixture = new Fixture(`${route} skein.canary.promote-after=1m`);
  await fixture.checkAfter(0);
  fixture.respond("canary", 500, 2);
  expect(await fixture.checkAfter(30_000)).toBe("canary_observing");
  expect(await fixture.checkAfter(30_000)).toBe("canary_failed");
  expect([...fixture.world.state.tasks()].filter(isAvailable).map(({ specVersion }) => specVersion)).toEqual([1, 1]);
  expect(findProblems(fixture.world.state, fixture.world.now)).toMatchObject([
    { level: "error", title: "The canary of web failed", command: "skein service logs web" },
  ]);
});

test("never promotes a manual canary automatically, but still enforces its error limit", async () => {
  const fixture = new Fixture(`${route} skein.canary.max-error-rate=50%`);
  await fixture.checkAfter(0);
  expect(await fixture.checkAfter(3_600_000)).toBe("canary_ready");
  expect(findProblems(fixture.world.state, fixture.world.now)).toMatchObject([
    { command: "skein service promote web" },
  ]);
  fixture.respond("canary", 500, 10);
  expect(await fixture.checkAfter(2_000)).toBe("canary_failed");
});

test("restarts the observation period after a leader change, and does not promote while no proxy replies", async () => {
  const fixture = new Fixture(`${route} skein.canary.promote-after=1m`);
  await fixture.checkAfter(0);
  fixture.changeLeader();
  expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
  fixture.respond("canary", 200, 1);
  await fixture.checkAfter(2_000);
  fixture.isProxyDown = true;
  expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
  fixture.isProxyDown = false;
  expect(await fixture.checkAfter(2_000)).toBe("updating");
});

describe("automatic promotion", () => {
  async function observe(options = ""): Promise<Fixture> {
    const fixture = new Fixture(`${route} skein.canary.promote-after=1m ${options}`.trim());
    await fixture.checkAfter(0);
    return fixture;
  }
  const getFailure = ({ service }: Fixture) => service.updateStatus?.failure?.cause;

  test("fails a canary whose requests were retried on other tasks, also across a reload of the proxy", async () => {
    const fixture = await observe();
    fixture.count({ attempts: 6 });
    await fixture.checkAfter(2_000);
    fixture.counters = { ...fixture.counters, epoch: "2", attempts: 0, responses: 0, responses5xx: 0 };
    await fixture.checkAfter(2_000);
    fixture.count({ attempts: 6, responses: 2 });
    expect(await fixture.checkAfter(2_000)).toBe("canary_failed");
    expect(getFailure(fixture)).toBe("canary failed: 10 of 12 requests got no response (limit: 5%)");
  });

  test("fails a canary that hangs on every second request while the proxy keeps reloading", async () => {
    const fixture = await observe();
    for (let reloads = 2; reloads < 11; reloads += 1) {
      fixture.counters = {
        ...fixture.counters,
        epoch: `${reloads}/b0/s1`,
        attempts: 4,
        responses: 2,
        responses5xx: 0,
        active: 2,
      };
      await fixture.checkAfter(10_000);
    }
    expect(getFailure(fixture)).toBe("canary failed: 18 of 36 requests got no response (limit: 5%)");
  });

  test("fails a canary early when it has stopped responding", async () => {
    const fixture = await observe();
    fixture.count({ attempts: 10, active: 10 });
    expect(await fixture.checkAfter(2_000)).toBe("canary_observing");
    expect(await fixture.checkAfter(30_000)).toBe("canary_failed");
  });

  test.each([
    ["hang", 0, "canary_failed"],
    ["are only slow", 20, "updating"],
  ])(
    "waits for requests that are open when the period ends, and then decides (they %s)",
    async (_, answered, result) => {
      const fixture = await observe();
      fixture.count({ attempts: 100, responses: 80, active: 20 });
      expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
      fixture.count({ attempts: 1, responses: 1 + answered, active: -answered });
      expect(await fixture.checkAfter(30_000)).toBe(result);
    },
  );

  test("does not count open streams as hanging requests", async () => {
    const fixture = await observe();
    fixture.count({ attempts: 20, responses: 20, streams: 20, active: 20 });
    expect(await fixture.checkAfter(60_000)).toBe("updating");
    expect(fixture.audit.join()).toContain("20 streams or gRPC calls were not checked for errors after their headers");
  });

  test.each(["active", "cancelled"])("fails a canary that hangs in the body of some pages (%s)", async (field) => {
    const fixture = await observe();
    fixture.count({ attempts: 100, responses: 100, [field]: 20 });
    expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
    expect(await fixture.checkAfter(30_000)).toBe("canary_failed");
    expect(getFailure(fixture)).toContain("20 of 100 responses never finished");
  });

  test.each([false, true])("promotes with a note if downloads are unfinished (older counters: %s)", async (isOlder) => {
    const fixture = await observe();
    fixture.count({ attempts: 100, responses: 100, downloads: 20, active: 5, cancelled: 15 });
    if (isOlder) fixture.counters = { ...fixture.counters, downloads: undefined };
    expect(await fixture.checkAfter(60_000)).toBe("updating");
    expect(fixture.audit.join()).toContain("up to 20 responses were still open or cancelled");
  });

  test.each([
    [0, "canary_failed"],
    [1, "updating"],
  ])("requires a complete response if the others are open or cancelled (%i complete)", async (complete, result) => {
    const fixture = await observe();
    fixture.count({ attempts: 20 + complete, responses: 20 + complete, downloads: 20, active: 5, cancelled: 15 });
    await fixture.checkAfter(60_000);
    expect(await fixture.checkAfter(30_000)).toBe(result);
    if (complete === 0) expect(getFailure(fixture)).toContain("started 20 responses, but completed none");
  });

  test("fails a canary that has stopped accepting connections, although its error rate is low", async () => {
    const fixture = await observe();
    fixture.count({ attempts: 1_001, responses: 1_000 });
    fixture.counters = { ...fixture.counters, isUnreachable: true };
    expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
    expect(await fixture.checkAfter(30_000)).toBe("canary_failed");
  });

  test("fails a canary that receives no request", async () => {
    const fixture = await observe();
    expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
    expect(await fixture.checkAfter(30_000)).toBe("canary_failed");
    expect(getFailure(fixture)).toContain(
      "received no request; send requests during the update, or set skein.canary.max-error-rate=100%",
    );
  });

  test.each(["skein.canary.max-error-rate=100%", "skein.canary.traffic=0%"])(
    "needs no request with %s",
    async (label) => {
      expect(await (await observe(label)).checkAfter(60_000)).toBe("updating");
    },
  );

  test("fails when no proxy reports", async () => {
    const fixture = await observe();
    fixture.respond("canary", 200, 100);
    await fixture.checkAfter(2_000);
    fixture.isProxyDown = true;
    expect(await fixture.checkAfter(90_000)).toBe("canary_failed");
    expect(getFailure(fixture)).toContain("no proxy reported");
  });

  test("waits for a proxy that does not report, and then relies on the other proxies", async () => {
    const fixture = await observe();
    fixture.run("nodes w1");
    const description = { ...assertPresent(fixture.world.state.node(asId("w1"))?.description, "w1"), proxy: {} };
    fixture.world.observe({ ...nodeStatus(asId("w1"), "ready"), description });
    fixture.silentNode = "w1";
    fixture.respond("canary", 200, 100);
    expect(await fixture.checkAfter(60_000)).toBe("canary_observing");
    expect(await fixture.checkAfter(30_000)).toBe("updating");
    expect(fixture.audit).toEqual([expect.stringContaining("no reply from the proxy on w1")]);
  });
});

test("ignores a decision to promote or fail a canary when the decision is for an earlier update attempt", () => {
  const { world, service } = new Fixture("skein.canary.promote-after=1m");
  const decision = { id: service.id, attempt: "1/0", reason: "" };
  const { changes } = world.turn([
    { kind: "promoteService", ...decision },
    { kind: "failCanary", ...decision },
  ]);
  expect(changes).toEqual([]);
});

test("routes only preview traffic to the new tasks during a blue-green update", () => {
  const preview = "skein.http.next.host=next.test skein.http.next.port=80 skein.http.next.tls=off";
  const fixture = new Fixture(`${route} ${preview} skein.canary.traffic=0% skein.canary.preview-route=next`);
  const listVersions = () => {
    const { state } = fixture.world;
    const item = computeItems(state, asId("m1")).get(`routes/${fixture.service.id}`);
    const routes = item?.kind === "routes" ? item.routes : [];
    return routes.map(({ name, backends }) => [name, ...backends.map(({ taskId }) => state.task(taskId)?.specVersion)]);
  };
  expect(listVersions()).toEqual([
    ["", 1, 1],
    ["next", 2],
  ]);
  fixture.run("rollback web");
  expect(listVersions()).toEqual([
    ["", 1, 1],
    ["next", 1, 1],
  ]);
});
