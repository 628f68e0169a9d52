import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { parseServiceSpec } from "../../../../model/parse/service-spec.ts";
import { isNewDigest } from "../../../../model/service/follow.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isTerminal, type TaskState } from "../../../../model/task/task.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { findNotices, findServiceProblems } from "../../../problems/problem.ts";
import { AlertNotifier } from "../../monitoring/io/alerts.ts";
import { createFollowController } from "./follow-controller.ts";

/* Runs the controller with the real commands and planner, a virtual clock and a fake registry. */

const minute = 60_000;
const digest = (release: number): string => `sha256:${String(release).repeat(64)}`;
const pinned = (release: number): string => `app:1@${digest(release)}`;
let leader: TestLeader;
let term: VirtualLeader;
let registry: { release: number; error?: string; checkedAt: number[] };
/** Tasks with this image fail. */
let brokenImage: string;

beforeEach(() => {
  leader = new TestLeader();
  registry = { release: 1, checkedAt: [] };
  brokenImage = "";
  startTerm();
});

function startTerm(): void {
  let draws = 0;
  term = new VirtualLeader(leader, (port) => [
    createFollowController({
      ...port,
      random: { fraction: () => (draws++ % 2 === 0 ? 0 : 0.99) },
      checkTag: async (service) => {
        registry.checkedAt.push(leader.now);
        if (registry.error !== undefined) throw new Error(registry.error);
        const found = { digest: digest(registry.release), platforms: [] };
        return { kind: isNewDigest(service, found.digest) ? "moved" : "known", ...found };
      },
    }),
  ]);
}

function changeLeader(): void {
  term.stop();
  leader.changeLeader();
  startTerm();
}

/** Advances the time, and reports the state of each task as a worker would. */
async function pass(ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 10_000) {
    await term.clock.advance(10_000);
    const reports = leader.state.tasksOfService(getService().id).flatMap((task) => {
      const { desiredState } = task;
      const wanted = desiredState === "ready" || desiredState === "running" ? desiredState : "shutdown";
      const state: TaskState = task.spec.ContainerSpec.Image === brokenImage ? "failed" : wanted;
      return isTerminal(task) ? [] : [{ taskId: task.id, state, timestamp: leader.now, message: "" }];
    });
    leader.observe({ kind: "reports", nodeId: asId("m1"), reports });
  }
}

function toSpec(Image: string, more: object = {}): ServiceSpec {
  const UpdateConfig = { FailureAction: "rollback" };
  const TaskTemplate = { ContainerSpec: { Image } };
  return parseServiceSpec({ Name: "web", Labels: { "skein.follow": "5m" }, TaskTemplate, UpdateConfig, ...more });
}

async function create(more: object = {}): Promise<void> {
  leader.mustRun({ kind: "createService", spec: toSpec(pinned(1), more) });
  await pass(minute);
}

function update(change: Partial<Command & { kind: "updateService" }>): void {
  const { id, meta, spec } = getService();
  const defaults = { id, version: meta.version, spec, registryAuthFrom: "spec", rollback: false } as const;
  leader.mustRun({ kind: "updateService", ...defaults, ...change });
}

const getService = (): Service => assertPresent(leader.state.serviceByName("web"), "the service");
const getImage = (): string => getService().spec.TaskTemplate.ContainerSpec.Image;
const findProblems = () => findServiceProblems(leader.state, getService(), leader.now);
const getProblems = (): readonly string[] => findProblems().map(({ title }) => title);
const getGaps = (): readonly number[] => registry.checkedAt.slice(1).map((at, i) => at - (registry.checkedAt[i] ?? 0));

test("starts no timer when no service follows its tag", async () => {
  await create({ Labels: { "skein.follow": "off" } });
  await term.clock.advance(0);
  expect(term.clock.timerCount).toBe(0);
  update({ spec: toSpec(pinned(1)) });
  await term.clock.advance(0);
  expect(term.clock.timerCount).toBe(1);
  leader.mustRun({ kind: "removeService", id: getService().id });
  await term.clock.advance(0);
  expect(term.clock.timerCount).toBe(0);
});

test("checks the tag at randomized intervals, and writes nothing while the digest is unchanged", async () => {
  await create();
  const { index } = leader.state;
  await pass(15 * minute);
  expect(getGaps().map((ms) => Math.round(ms / 1_000))).toEqual([329, 270, 329]);
  expect(leader.state.index).toBe(index);
});

test("updates the service, and records the update in the audit log and the history", async () => {
  await create();
  registry.release = 2;
  await pass(6 * minute);
  expect(getService()).toMatchObject({ revision: { number: 2, by: "the label skein.follow" } });
  expect([getImage(), getService().updateStatus?.state]).toEqual([pinned(2), "completed"]);
  expect([...leader.state.auditBatches()].flatMap(({ changes }) => changes)).toMatchObject([
    {
      by: "the label skein.follow",
      isAutomatic: true,
      asked: "service update web",
      details: expect.stringMatching(/^image .*1111.*2222/),
    },
  ]);
});

test("sends only one alert per update, even across a leader change", async () => {
  leader.mustRun({ kind: "addAlert", alert: { url: "http://127.0.0.1/hook", format: "json" } });
  await create();
  registry.release = 2;
  await pass(6 * minute);
  const sent: string[] = [];
  for (let term = 0; term < 2; term += 1) {
    await new AlertNotifier({
      findProblems,
      findNotices,
      view: () => leader.state,
      clock: { now: () => leader.now, monotonic: () => leader.now },
      post: async ({ body }) => void sent.push(JSON.parse(body).text),
      submit: async (command) => leader.mustRun(command),
    }).run(new AbortController().signal);
    changeLeader();
  }
  expect(sent.slice(1)).toEqual([`Updating web, because app:1 points to a new image\n${pinned(1)} → ${pinned(2)}`]);
});

test.each<[string, () => void]>([
  ["the planner", () => undefined],
  ["service rollback", () => update({ rollback: true })],
  ["a revision number", () => leader.mustRun({ kind: "rollBackService", id: getService().id, revision: 1 })],
])("does not redeploy a digest that was rolled back by %s", async (cause, rollBack) => {
  await create();
  registry.release = 2;
  brokenImage = cause === "the planner" ? pinned(2) : "";
  await pass(6 * minute);
  rollBack();
  const title =
    cause === "the planner"
      ? "The update of web failed and was rolled back"
      : "The newest image of web was rolled back";
  expect([getImage(), getProblems()]).toEqual([pinned(1), [title]]);
  brokenImage = "";
  changeLeader();
  await pass(12 * minute);
  expect(getImage()).toBe(pinned(1));
  registry.release = 3;
  await pass(6 * minute);
  expect([getImage(), getProblems()]).toEqual([pinned(3), []]);
  registry.release = 2;
  changeLeader();
  await pass(6 * minute);
  expect([getImage(), getProblems()]).toEqual([pinned(3), ["The newest image of web was rolled back"]]);
});

test("reports an automatic rollback as a single problem and explains that the digest will be skipped", async () => {
  await create();
  registry.release = 2;
  brokenImage = pinned(2);
  await pass(12 * minute);
  const [problem, ...others] = findProblems();
  expect([problem?.action, others]).toEqual([undefined, []]);
  expect(problem?.cause).toMatch(/\(revision 2, .*\)\. This image will not be deployed again; push a new image$/);
  leader.mustRun({ kind: "dismissRollback", id: getService().id });
  expect(getProblems()).toEqual(["The newest image of web was rolled back"]);
});

test("does not undo a user's update to the previous image", async () => {
  await create();
  registry.release = 2;
  await pass(6 * minute);
  update({ spec: toSpec(pinned(1)) });
  await pass(12 * minute);
  expect(getImage()).toBe(pinned(1));
});

test("updates the service when the tag points back to an earlier digest that was never rolled back", async () => {
  await create();
  for (const release of [2, 1, 2]) {
    registry.release = release;
    await pass(6 * minute);
    expect(getImage()).toBe(pinned(release));
  }
});

test("does not interrupt an update in progress", async () => {
  await create();
  update({ spec: toSpec(pinned(2), { UpdateConfig: { Monitor: 10 * minute * 1e6 } }) });
  registry.release = 3;
  await pass(9 * minute);
  expect(getImage()).toBe(pinned(2));
  await pass(3 * minute);
  expect(getImage()).toBe(pinned(3));
});

test("ignores the result of a tag check when a user changed the image during the check", async () => {
  await create();
  const check = { kind: "moved", digest: digest(3), platforms: [] } as const;
  leader.mustRun({ kind: "followTag", id: getService().id, image: pinned(2), check });
  expect(getImage()).toBe(pinned(1));
});

test("backs off when the registry rejects the credentials, and checks again when they change", async () => {
  registry.error = "registry responded with status 401 (unauthorized)";
  await create();
  expect(getProblems()).toEqual(["Service web cannot follow app:1"]);
  await pass(30 * minute);
  expect(getGaps().map((ms) => Math.round(ms / minute))).toEqual([11, 18]);
  registry = { release: 1, checkedAt: [] };
  update({ registryAuth: btoa('{"username":"joe"}') });
  await pass(30_000);
  expect(getProblems()).toEqual([]);
});

test("reports a network error only when it repeats", async () => {
  registry.error = "connection refused";
  await create();
  expect([registry.checkedAt.length, getProblems()]).toEqual([3, ["Service web cannot follow app:1"]]);
  registry = { release: 1, checkedAt: [] };
  await pass(2 * minute);
  registry.error = "connection refused";
  registry.checkedAt = [];
  while (registry.checkedAt.length < 2) await pass(10_000);
  expect(getProblems()).toEqual([]);
});

test.each([
  [pinned(1), { Labels: { "skein.follow": "5" } }, '"5" is not "off" or a duration from 10s to 168h'],
  [pinned(1), { Labels: { "skein.follow": "1s" } }, "a duration from 10s to 168h"],
  [`app@${digest(1)}`, {}, "has no tag to follow"],
  [pinned(1), { Mode: { ReplicatedJob: {} } }, "every update would run this job again"],
])("rejects automatic image updates for a service that does not support them (%#)", (image, more, message) => {
  expect(() => leader.mustRun({ kind: "createService", spec: toSpec(image, more) })).toThrow(message);
});
