import { beforeEach, expect, test } from "vitest";
import { unusedImageGraceMs } from "../../../../model/image/limits.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { digestOf, ImageScenario } from "../test/image-scenario.ts";
import { createImageController } from "./image-controller.ts";

/** A fake node session. Its long poll stays open until the test replies. */
class FakeSession {
  reply: ((report: unknown) => void) | undefined;
  supports = (): boolean => true;
  sendQuery = (): Promise<unknown> =>
    new Promise((resolve) => {
      this.reply = resolve;
    });
}

let scenario: ImageScenario;
let leader: VirtualLeader;
let sessions: Map<NodeId, FakeSession>;
let failures: number;

beforeEach(() => {
  scenario = new ImageScenario();
  sessions = new Map();
  failures = 0;
  leader = new VirtualLeader(scenario.world, (port) => [
    createImageController({
      ...port,
      submit: (...args) => (failures-- > 0 ? Promise.reject(new Error("disk full")) : port.submit(...args)),
    }),
  ]);
  for (const { id } of scenario.world.state.nodes()) connect(id);
});

function connect(id: NodeId): void {
  sessions.set(id, new FakeSession());
  leader.setSession(id, sessions.get(id));
}

const complete = { version: "1", images: [{ digest: digestOf("a"), state: "complete" }] };
const listPolledNodes = (): readonly string[] => [...sessions].filter(([, { reply }]) => reply).map(([id]) => id);

async function reply(node: string, report: unknown): Promise<void> {
  await leader.clock.advance(2_000);
  sessions.get(asId(node))?.reply?.(report);
  await leader.clock.advance(0);
}

test("stays idle while the image store is empty", async () => {
  scenario.setState("down", "w1");
  await leader.clock.advance(0);
  expect([leader.clock.timerCount, listPolledNodes()]).toEqual([0, []]);
});

test("polls only the nodes that must store an image, and continues after an invalid report", async () => {
  scenario.stage("a");
  await reply("w1", { version: 1, images: "all" });
  expect(listPolledNodes()).toEqual(["m1", "w1"]);
  expect([leader.logs.map(({ message }) => message), scenario.image("a")?.holders]).toEqual([
    ["failed to query a node's images"],
    [],
  ]);
  await reply("w1", complete);
  expect(scenario.image("a")?.holders).toEqual(["w1"]);
});

test("polls a reconnected node over its new session even if the stored node is unchanged", async () => {
  scenario.stage("a");
  await leader.clock.advance(0);
  connect(asId("w1"));
  await reply("w1", complete);
  expect(scenario.image("a")?.holders).toEqual(["w1"]);
});

test("retries after a failed commit", async () => {
  failures = 1;
  scenario.stage("a");
  await leader.clock.advance(2_000);
  expect([leader.logs.length, scenario.image("a")?.targets]).toEqual([1, ["m1", "w1"]]);
});

test("stops its timer after deleting an unused image", async () => {
  scenario.stage("a");
  await leader.clock.advance(60_000);
  expect(scenario.image("a")).toBeDefined();
  scenario.world.now += unusedImageGraceMs;
  await leader.clock.advance(120_000);
  expect([scenario.image("a"), leader.clock.timerCount]).toEqual([undefined, 0]);
});
