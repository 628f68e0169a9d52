import { expect, onTestFinished, test } from "vitest";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { jumpClock } from "../../../io/leader/test/jump-clock.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { StackClient } from "../../stacks/test/client.ts";
import { createPreviewController } from "./preview-controller.ts";

const hourMs = 3_600_000;

async function start() {
  const world = new TestLeader();
  world.now = 20_000 * 24 * hourMs;
  const deploy = () =>
    new StackClient(world, undefined, "shop--pr1").deploy({ web: "" }, { Preview: { ExpiresInMs: 48 * hourMs } });
  await deploy();
  const elect = (): VirtualLeader => {
    const leader = new VirtualLeader(world, (port) => [createPreviewController(port)]);
    onTestFinished(() => leader.stop());
    return leader;
  };
  return { world, deploy, elect, exists: () => world.state.serviceByName("shop--pr1_web") !== undefined };
}

test("removes a preview when its lifetime has passed since the last deploy", async () => {
  const { world, deploy, elect, exists } = await start();
  const { clock } = elect();
  await clock.advance(47 * hourMs);
  await deploy();
  await clock.advance(48 * hourMs - 1_000);
  expect(exists()).toBe(true);
  await clock.advance(2_000);
  expect(exists()).toBe(false);
  const audit = [...world.state.auditBatches()].flatMap(({ changes }) => changes);
  expect(audit).toContainEqual(expect.objectContaining({ asked: "preview expire shop--pr1", isAutomatic: true }));
});

test("keeps a preview for a day after the clock has jumped past its expiry", async () => {
  const { world, elect, exists } = await start();
  jumpClock(world, 365 * 24 * hourMs);
  const { clock } = elect();
  await clock.advance(23 * hourMs);
  world.mustRun({ kind: "expirePreview", id: "shop--pr1" });
  expect(exists()).toBe(true);
  await clock.advance(hourMs + 1_000);
  expect(exists()).toBe(false);
});

test.each([1, -1])("keeps a preview's expiry when a clock error in direction %i is corrected", async (direction) => {
  const { world } = await start();
  const expiresAt = world.now + 48 * hourMs;
  jumpClock(world, direction * 1_000 * hourMs, false);
  jumpClock(world, -direction * 1_000 * hourMs, true);
  expect(world.state.stack("shop--pr1")?.preview?.expiresAt).toBe(expiresAt);
});
