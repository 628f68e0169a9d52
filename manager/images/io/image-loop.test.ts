import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type NodeId } from "../../../base/id.ts";
import { realClock } from "../../../base/io/real.ts";
import { unusedImageGraceMs } from "../../../model/image/limits.ts";
import { digestOf, ImageScenario } from "../test/image-scenario.ts";
import { ImageLoop } from "./image-loop.ts";

/** A fake node session. Its long poll stays open until the test replies. */
class FakeSession {
  isOpen = true;
  reply: ((report: unknown) => void) | undefined;
  supports = (): boolean => this.isOpen;
  sendQuery = (): Promise<unknown> =>
    new Promise((resolve) => {
      this.reply = resolve;
    });
}

let scenario: ImageScenario;
let loop: ImageLoop;
let sessions: Map<NodeId, FakeSession>;
let shutdown: AbortController;
let logs: string[];
let failures: number;

beforeEach(() => {
  vi.useFakeTimers();
  scenario = new ImageScenario();
  sessions = new Map([...scenario.world.state.nodes()].map(({ id }) => [id, new FakeSession()]));
  shutdown = new AbortController();
  logs = [];
  failures = 0;
  loop = new ImageLoop({
    leaderId: asId("m1"),
    view: () => scenario.world.state,
    clock: { ...realClock, now: () => scenario.world.now },
    log: (message) => logs.push(message),
    submit: async (command) => {
      await Promise.resolve();
      if (failures-- > 0) throw new Error("disk full");
      scenario.world.mustRun(command);
    },
    clientOf: (node) => sessions.get(node),
    signal: shutdown.signal,
  });
  scenario.world.onApplied = (changes) => loop.onCommit(changes);
  loop.start();
});
afterEach(() => {
  shutdown.abort();
  vi.useRealTimers();
});

const complete = { version: "1", images: [{ digest: digestOf("a"), state: "complete" }] };
const listPolledNodes = (): readonly string[] => [...sessions].filter(([, { reply }]) => reply).map(([id]) => id);

async function reply(node: string, report: unknown): Promise<void> {
  await vi.advanceTimersByTimeAsync(2_000);
  sessions.get(asId(node))?.reply?.(report);
  await vi.advanceTimersByTimeAsync(0);
}

test("stays idle while the image store is empty", async () => {
  scenario.setState("down", "w1");
  await vi.advanceTimersByTimeAsync(0);
  expect([vi.getTimerCount(), listPolledNodes()]).toEqual([0, []]);
});

test("polls only the nodes that must store an image, and continues after an invalid report", async () => {
  scenario.stage("a");
  await reply("w1", { version: 1, images: "all" });
  expect(listPolledNodes()).toEqual(["m1", "w1"]);
  expect([logs, scenario.image("a")?.holders]).toEqual([["failed to query a node's images"], []]);
  await reply("w1", complete);
  expect(scenario.image("a")?.holders).toEqual(["w1"]);
});

test("polls a reconnected node over its new session even if the stored node is unchanged", async () => {
  scenario.stage("a");
  await vi.advanceTimersByTimeAsync(0);
  sessions.set(asId("w1"), new FakeSession());
  loop.onObservation(asId("w1"));
  await reply("w1", complete);
  expect(scenario.image("a")?.holders).toEqual(["w1"]);
});

test("retries after a failed commit", async () => {
  failures = 1;
  scenario.stage("a");
  await vi.advanceTimersByTimeAsync(2_000);
  expect([logs.length, scenario.image("a")?.targets]).toEqual([1, ["m1", "w1"]]);
});

test("stops its timer after deleting an unused image", async () => {
  scenario.stage("a");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(scenario.image("a")).toBeDefined();
  scenario.world.now += unusedImageGraceMs;
  await vi.advanceTimersByTimeAsync(120_000);
  expect([scenario.image("a"), vi.getTimerCount()]).toEqual([undefined, 0]);
});
