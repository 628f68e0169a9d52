import { expect, test } from "vitest";
import { startTask } from "./test/harness.ts";
import { echo, OptionSite } from "./test/option-site.ts";

const upload = { method: "POST", body: Buffer.alloc(2_000) };
const sizedUpload = { ...upload, headers: { "content-length": 2_000 } };
/** The largest page, which needs two map entries. */
const page = `é%[src]; \\ "\n\n`.padEnd(13_999, "a");

test("adds, changes and removes limits, a timeout and a maintenance page without a reload", async () => {
  const site = new OptionSite("HTTP/1.1");
  const tasks = [await startTask("web", (incoming, response) => incoming.url === "/hang" || echo(incoming, response))];
  const set = async (keys: Record<string, string>) =>
    expect(await site.deploy({ web: { keys: { compress: "true", ...keys }, tasks } }, { "config/page": page })).toEqual(
      [],
    );
  const expectStatuses = async (statuses: number[], request = {}) => {
    for (const status of statuses) expect((await site.send("web/", request)).status).toBe(status);
  };
  await set({});
  const pid = site.harness.getWorkerPid();
  await set({ "rate-limit": "1/h" });
  await expectStatuses([200, 429]);
  await set({ "rate-limit": "3/h" });
  await expectStatuses([200, 200, 429]);
  await set({ "rate-limit": "1/24h" });
  await expectStatuses([200, 429]);
  for (const [size, status] of Object.entries({ "1k": 413, "2k": 200, "10": 413 })) {
    await set({ "max-body": size });
    for (const request of [upload, sizedUpload]) await expectStatuses([status], request);
  }
  await set({ timeout: "1s" });
  expect((await site.send("web/hang")).status).toBe(504);
  await set({ maintenance: "config:page" });
  expect((await site.send("web/")).text).toBe(page);
  await set({ maintenance: "true" });
  expect((await site.send("web/")).text).toMatch(/Down for maintenance.*<\/html>\n$/);
  await set({});
  await expectStatuses([200, 200], upload);
  expect([site.harness.getWorkerPid(), site.harness.warnings]).toEqual([pid, []]);
  // A reload reads the page from the map file.
  await set({ maintenance: "config:page", sticky: "true" });
  expect((await site.send("web/")).text).toBe(page);
});
