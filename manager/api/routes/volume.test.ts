import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../test/fake-endpoint.ts";

/* Tests `docker volume prune` on an old engine, whose own prune would also remove named volumes. */

let endpoint: FakeEndpoint;
const [unused, used, labelled, taken] = ["a", "b", "c", "d"].map((letter) => letter.repeat(64));
const volume = (Name: string | undefined, Size: number, RefCount = 0, Labels: object | null = null) => ({
  Name,
  Labels,
  UsageData: { Size, RefCount },
});

beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.engine.replyTo = (path) => {
    const Volumes = [
      ...[
        volume("precious", 9),
        volume("skein-standby-a", 9, 0, { "skein.staging": "a" }),
        volume(unused, 3),
        volume(used, 9, 1),
      ],
      ...[volume(labelled, 4, 0, { keep: "1" }), volume(taken, 9)],
    ];
    if (path.includes("/system/df")) return { status: 200, value: { Volumes } };
    if (path.endsWith(`/${taken}`)) return { status: 409, value: { message: "volume is in use" } };
    return { status: path.includes("/prune") ? 200 : 204, value: undefined };
  };
});
afterEach(() => endpoint.stop());

const prune = (version: string, filters: object) =>
  endpoint.post(`${version}/volumes/prune?filters=${encodeURIComponent(JSON.stringify(filters))}`, undefined);
const removals = () => endpoint.engine.requests.filter((request) => !request.startsWith("GET"));

test("removes only unused anonymous volumes", async () => {
  const reply = await prune("/v1.50", {});
  expect(reply).toMatchObject({ status: 200, value: { VolumesDeleted: [unused, labelled], SpaceReclaimed: 7 } });
  expect(removals()).toEqual([unused, labelled, taken].map((name) => `DELETE /volumes/${name}`));
});

test.each([
  [{ label: ["keep"] }, labelled],
  [{ "label!": { "keep=1": true } }, unused],
])("applies the filters %j", async (filters, left) => {
  expect(await prune("/v1.50", filters)).toMatchObject({ value: { VolumesDeleted: [left] } });
});

test.each([
  ["/v1.50", { all: ["true"] }],
  ["/v1.41", {}],
])("also prunes named volumes, except standby copies, with API %s and the filters %j", async (version, filters) => {
  expect(await prune(version, filters)).toMatchObject({ value: { VolumesDeleted: ["precious", unused, labelled] } });
});

test("spares the volumes that a service names", async () => {
  endpoint.node.usedVolumes = () =>
    ["precious", `${unused}`].map((name) => ({ name, services: ["db"], isNeeded: false }));
  expect(await prune("/v1.50", { all: ["true"] })).toMatchObject({ value: { VolumesDeleted: [labelled] } });
});

test("rejects an unknown filter, and removes nothing", async () => {
  expect(await prune("/v1.50", { until: ["1h"] })).toMatchObject({ status: 400 });
  expect(removals()).toEqual([]);
});
