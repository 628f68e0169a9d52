import { expect, test } from "vitest";
import { newMeta } from "../cluster/meta.ts";
import { asId } from "../shared/id.ts";
import { limits } from "../shared/limit.ts";
import { getCurrentRevision, getRevisionsAfterRollback, getRevisionsAfterUpdate, listRevisions } from "./revision.ts";
import type { Service } from "./service.ts";
import type { ServiceSpec } from "./spec.ts";

const spec: ServiceSpec = {
  Name: "web",
  Labels: {},
  TaskTemplate: { ContainerSpec: { Image: "web:1" }, ForceUpdate: 0, Runtime: "container" },
  Mode: { Replicated: { Replicas: 1 } },
};
const first: Service = {
  id: asId("web"),
  meta: newMeta(1_000),
  spec,
  specVersion: 1,
  endpoint: { ports: [], virtualIps: [] },
};

function updated(service: Service, text: string): Service {
  const to = { spec: { ...spec, Labels: { text } }, specVersion: 1 };
  return { ...service, ...getRevisionsAfterUpdate(service, to, { now: 2_000 }) };
}

const numbers = (service: Service) => listRevisions(service).map(({ number }) => number);

test("reports revision 1 with the service's creation time when the service was never updated", () => {
  expect(getCurrentRevision(first)).toEqual({ number: 1, at: 1_000, spec, specVersion: 1 });
});

test("keeps ten revisions in addition to the current revision", () => {
  const texts = Array.from({ length: 15 }, (_, index) => String(index));
  expect(numbers(texts.reduce(updated, first))).toEqual([6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]);
});

test("drops old revisions when the history exceeds its size limit", () => {
  const size = limits.revisionBytesMax / 4;
  const texts = Array.from({ length: 8 }, (_, index) => String(index).repeat(size));
  const service = texts.reduce(updated, first);
  expect(numbers(service)).toEqual([6, 7, 8, 9]);
  expect(JSON.stringify(service.revisions).length).toBeLessThanOrEqual(limits.revisionBytesMax);
});

test("restores the old revision number on rollback", () => {
  const third = updated(updated(first, "two"), "three");
  const back = { ...third, ...getRevisionsAfterRollback(third, { spec, specVersion: 1 }, { now: 3_000 }) };
  expect(getCurrentRevision(back).number).toBe(1);
  expect(numbers(back)).toEqual([1, 2, 3]);
  expect(numbers(updated(back, "four"))).toEqual([1, 2, 3, 4]);
});

test("assigns a new revision number when the rollback target is not in the history", () => {
  const { revisions: _, ...second } = updated(first, "two");
  const back = { ...second, ...getRevisionsAfterRollback(second, { spec, specVersion: 1 }, { now: 3_000 }) };
  expect(numbers(back)).toEqual([2, 3]);
});
