import { expect, test } from "vitest";
import { VirtualLeader } from "../../io/controller/test/virtual-leader.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { createExpiryController } from "./io/expiry-controller.ts";

function createAndRemove(world: TestLeader, content: string): string {
  world.mustRun({
    kind: "createSecret",
    spec: { Name: "key", Labels: { a: "b" }, Data: btoa(content) },
  });
  const [{ id }] = world.state.secrets();
  world.mustRun({ kind: "removeSecret", id });
  return id;
}

const listSpecs = ({ state }: TestLeader) => [...state.secrets()].map(({ spec }) => spec);

test("restores a removed secret with its content and labels", () => {
  const world = new TestLeader();
  createAndRemove(world, "one");
  expect(listSpecs(world)).toEqual([]);
  world.mustRun({ kind: "restoreSecret", id: "key" });
  expect(listSpecs(world)).toEqual([{ Name: "key", Labels: { a: "b" }, Data: btoa("one") }]);
});

test("requires an ID if the name had several contents, and never replaces a secret", () => {
  const world = new TestLeader();
  const [first, second] = [createAndRemove(world, "one"), createAndRemove(world, "two")];
  expect(() => world.mustRun({ kind: "restoreSecret", id: "key" })).toThrow(`specify an ID: ${first}`);
  world.mustRun({ kind: "restoreSecret", id: first });
  expect(() => world.mustRun({ kind: "restoreSecret", id: second })).toThrow("secret key exists");
  expect(listSpecs(world)).toMatchObject([{ Data: btoa("one") }]);
});

test("denies the restore to a deployer", () => {
  const world = new TestLeader();
  createAndRemove(world, "one");
  const caller = { name: "ci", role: "deploy", stacks: ["*"] } as const;
  expect(() => world.mustRun({ kind: "restoreSecret", id: "key", caller })).toThrow(/admin/);
});

test("deletes a removed secret after seven days", async () => {
  const world = new TestLeader();
  const leader = new VirtualLeader(world, (port) => [createExpiryController(port)]);
  createAndRemove(world, "one");
  await leader.clock.advance(7 * 24 * 3_600_000 - 1_000);
  expect([...world.state.all("removedSecret")]).toHaveLength(1);
  await leader.clock.advance(2_000);
  expect(() => world.mustRun({ kind: "restoreSecret", id: "key" })).toThrow("not found");
  leader.stop();
});
