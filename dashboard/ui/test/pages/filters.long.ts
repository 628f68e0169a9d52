import { readFileSync } from "node:fs";
import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { LogRecord } from "../../../../manager/api/backend.ts";
import { sample } from "../../../../manager/api/test/fake-manager.ts";
import type { AuditedChange } from "../../../../model/cluster/audit.ts";
import { asId } from "../../../../model/shared/id.ts";
import { cluster, open, page, setUpDashboardTests, user } from "../harness.ts";
import { put } from "../memory-cluster.ts";
import { PlannedCluster } from "../planned-cluster.ts";

/* Tests the filters of the log viewer and of the activity page. */

setUpDashboardTests();

const hostile = "<img src=x onerror=alert(1)>";

async function select(label: string, value: string): Promise<void> {
  await page.getByRole("combobox", { name: label, exact: true }).selectOption(value);
}

function getQuery(): Record<string, string> {
  return Object.fromEntries(new URL(page.url()).searchParams);
}

describe("logs", () => {
  const start = Date.parse("2026-01-02T03:00:00Z");
  const createLine = (second: number, taskId = "first", text = `line ${second}`): LogRecord => ({
    kind: "line",
    nodeId: asId("n1"),
    serviceId: asId("s1"),
    taskId: asId(taskId),
    stream: "stdout",
    timestamp: new Date(start + second * 1_000).toISOString().replace("Z", "000000Z"),
    text: Buffer.from(`${text}\n`),
  });
  const getLastRequest = (): unknown => cluster.endpoint.manager.logRequests.at(-1);
  const readLines = (): Promise<string[]> => page.getByRole("log").locator("span").allTextContents();

  async function download(): Promise<readonly string[]> {
    const [file] = await Promise.all([page.waitForEvent("download"), user.press("Download")]);
    expect(file.suggestedFilename()).toBe("web.log");
    return readFileSync(await file.path(), "utf8")
      .trimEnd()
      .split("\n");
  }

  beforeEach(() => {
    const service = sample.service("s1", sample.spec("web"));
    const tasks = ["first", "second"].map((id, index) => {
      const task = sample.task(id, service, { slot: index + 1, nodeId: asId("n1") });
      return put("task", { ...task, status: { ...task.status, containerId: `container-${id}` } });
    });
    cluster.write([put("node", sample.node("n1", "w1")), put("service", service), ...tasks]);
    cluster.endpoint.manager.logRecords = [createLine(1), createLine(2, "second", hostile), createLine(90)];
  });

  test("are filtered by the selected task, stream and time range, and keep these filters after a reload", async () => {
    await open("/services/web/logs");
    await user.waitForText("3 lines");
    await select("Task", "second");
    await select("Stream", "stdout");
    await select("Time range", "15m");
    await page.getByLabel("Filter logs").pressSequentially("IMG src");
    expect(getQuery()).toEqual({ task: "second", stream: "stdout", since: "15m", q: "IMG src" });
    await page.reload();
    await user.waitForText("1 line");
    expect(await readLines()).toEqual([hostile]);
    await expect
      .poll(getLastRequest, { timeout: 60_000 })
      .toMatchObject({ target: { kind: "task", id: "second" }, follow: true, stderr: false });
    const { manager } = cluster.endpoint;
    const { since } = assertPresent(manager.logRequests.at(-1), "a request");
    expect(Math.round((manager.now() / 1_000 - Number(since)) / 300)).toBe(3);
    await user.waitForText("skein service logs -i --grep 'IMG src' --since 15m --follow second");
    expect(getLastRequest()).toMatchObject({ search: { text: "IMG src", ignoresCase: true } });
    expect(await user.findAxeViolations()).toEqual([]);
  });

  test("report no match only after the search has run", async () => {
    const { promise: isReleased, resolve: release } = Promise.withResolvers<void>();
    await page.route(/\/api\/.*absent/, (route) => isReleased.then(() => route.continue()));
    await open("/services/web/logs");
    await user.waitForText("3 lines");
    const request = page.waitForRequest(/\/api\/.*absent/);
    await page.getByLabel("Filter logs").fill("absent");
    await user.waitForText("Reading the logs…");
    await request;
    expect(await page.getByText("No log lines match").count()).toBe(0);
    release();
    await user.waitForText("No log lines match the filters.");
  });

  test("are fetched once for a custom range in the local time zone", async () => {
    const session = await page.context().newCDPSession(page);
    await session.send("Emulation.setTimezoneOverride", { timezoneId: "Asia/Tokyo" });
    await open("/services/web/logs");
    await select("Time range", "custom");
    await page.getByLabel("From", { exact: true }).fill("2026-01-02T12:00");
    await page.getByLabel("To", { exact: true }).fill("2026-01-02T12:01");
    expect(getQuery()).toEqual({ since: "2026-01-02T03:00:00Z", until: "2026-01-02T03:01:00Z" });
    await user.waitForText("3 lines");
    const [since, until] = [`${start / 1_000}.000`, `${start / 1_000 + 60}.000`];
    expect(getLastRequest()).toMatchObject({ since, until, follow: false, tail: "all" });
    await page.reload();
    expect(await page.getByLabel("To", { exact: true }).inputValue()).toMatch(/^2026-01-02T12:01/);
  });

  test.each([
    ["since=yesterday", 'Invalid value for "since": yesterday'],
    ["since=1h&until=2h", "The time range ends before it starts"],
  ])("reject the range %s without sending a request", async (query, message) => {
    await open(`/services/web/logs?${query}`);
    await page.getByRole("alert").getByText(message).waitFor();
    expect(cluster.endpoint.manager.logRequests).toEqual([]);
  });

  test("download every line of the range in time order, including lines that are not loaded", async () => {
    const lines = Array.from({ length: 6_000 }, (_, second) => createLine(second, second % 2 ? "second" : "first"));
    cluster.endpoint.manager.logRecords = lines.toReversed();
    await open("/services/web/logs?since=2026-01-02T03:00:00Z");
    await user.waitForText("5000 lines. Only the newest lines are loaded");
    const file = await download();
    expect(file).toHaveLength(6_000);
    expect(file.slice(0, 2)).toEqual([
      "2026-01-02T03:00:00.000000000Z web.1.first@w1 | line 0",
      "2026-01-02T03:00:01.000000000Z web.2.second@w1 | line 1",
    ]);
    expect(getLastRequest()).toMatchObject({ since: `${start / 1_000}.000`, follow: false, tail: "all" });
  });

  test("show a warning on the page and in the downloaded file when a download is incomplete", async () => {
    await open("/services/web/logs?q=line");
    await user.waitForText("2 lines");
    const { manager } = cluster.endpoint;
    manager.logRecords = [...manager.logRecords, { kind: "error", message: "node w3 is not available" }];
    expect(await download()).toEqual(
      ["line 1", "line 90", "node w3 is not available"].map((text) => expect.stringContaining(text)),
    );
    await page.getByRole("alert").getByText("The downloaded file is incomplete").waitFor();
  });
});

describe("the audit log", () => {
  const readChanges = (): Promise<string[]> => page.locator("tbody td:nth-child(3)").allTextContents();

  /** Fill the audit log. The tests search for its oldest entries. */
  beforeEach(() => {
    const now = cluster.endpoint.manager.now();
    const changes: readonly (Pick<AuditedChange, "by" | "asked"> & Partial<AuditedChange>)[] = [
      { by: "alice", asked: "service update shop_web", stack: "shop", details: `image ${hostile}` },
      { by: "alice", asked: "secret create bank_key" },
      { by: "bob", asked: "secret rm shop_key", stack: "shop", refused: { reason: "the secret is in use", count: 2 } },
      {
        by: "bob",
        asked: "DELETE /services/shop_db",
        stack: "shop",
        refused: { reason: "permission denied", count: 1 },
      },
      ...Array.from({ length: 996 }, (_, index) => ({ by: "ci", asked: `service restart app${index % 5}` })),
    ];
    for (const [index, change] of changes.entries()) {
      const at = now - (index < 4 ? 7_200_000 : 60_000);
      const meta = { version: index, createdAt: at, updatedAt: at };
      cluster.write(
        [put("audit", { id: String(index), meta, changes: [{ details: "", objects: [], ...change }] })],
        at,
      );
    }
  });

  test("applies each filter to all entries", async () => {
    await open("/activity");
    await user.waitForText("1000 entries");
    const expectations = [
      ["User", "alice", ["secret create bank_key", "service update shop_web"]],
      ["Action", "secret", ["secret rm shop_key", "secret create bank_key"]],
      ["Action", "secret rm", ["secret rm shop_key"]],
      ["Stack", "shop", ["API DELETE /services/shop_db", "secret rm shop_key", "service update shop_web"]],
      ["Object", "bank_key", ["secret create bank_key"]],
      ["Result", "rejected", ["API DELETE /services/shop_db", "secret rm shop_key"]],
    ] as const;
    for (const [label, value, changes] of expectations) {
      await select(label, value);
      await expect.poll(readChanges, { message: label }).toEqual(changes);
      await user.press("Clear filters");
    }
    await select("Time range", "1h");
    await user.waitForText("996 of 1000 entries");
  });

  test("omits the changes that the managers made automatically", async () => {
    const change = {
      by: "preview expiry",
      isAutomatic: true,
      asked: "preview expire a--1",
      details: "",
      objects: [],
    } as const;
    const meta = { version: 1_000, createdAt: 0, updatedAt: 0 };
    cluster.write([put("audit", { id: "automatic", meta, changes: [change] })]);
    await open("/activity");
    expect(await page.getByText(/^\d+ entries/).textContent()).toBe("1000 entries");
  });

  test("combines the filters in the URL, and escapes user-supplied text", async () => {
    await open("/activity?user=alice&until=1h&q=ONERROR+image");
    await user.waitForText(hostile);
    expect(await readChanges()).toEqual(["service update shop_web"]);
    expect(await user.findAxeViolations()).toEqual([]);
    await select("Result", "rejected");
    await user.waitForText("No entries match the filters");
  });
});

test("filters the events for a read-only user, who has no audit log", async () => {
  const planned = new PlannedCluster(cluster);
  await planned.deployShop();
  planned.play("create other");
  cluster.endpoint.caller = { name: "guest", role: "view" };
  await open("/activity");
  await user.waitForText("service create other");
  await select("Stack", "shop");
  await select("Action", "network create");
  await expect
    .poll(async () => (await page.locator("tbody td:nth-child(3)").allTextContents()).sort())
    .toEqual(["network create shop_back", "network create shop_front"]);
  expect(await page.getByRole("link", { name: "Audit log" }).count()).toBe(0);
});
