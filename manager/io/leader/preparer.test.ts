import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { realRandom } from "../../../base/io/real.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { CommandDefinition } from "../../control/commands/definition.ts";
import { getDefinition } from "../../control/commands/table.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { LeaderLoop } from "./loop.ts";
import { FakeRaft, seed } from "./test/fake-raft.ts";

const { signal } = new AbortController();
const startTime = Date.UTC(2026, 0, 1);
let raft: FakeRaft;
let loop: LeaderLoop;
let run: Promise<void>;
let [elapsedMs, skippedMs] = [0, 0];
/** The checks of the stack "shop" keep pausing at their end until `release` is called. */
let gate: { readonly reached: () => void; isOpen: boolean } | undefined;
/** Where each check has run, in order. */
let checks: string[];

beforeEach(async () => {
  [raft, gate, checks, elapsedMs, skippedMs] = [new FakeRaft(), undefined, [], 0, 0];
  loop = new LeaderLoop({
    features: [{ commands: { deployStack: createGatedDeploy() } }, ...managerFeatures],
    store: raft.store,
    raft: raft.port,
    clock: { now: () => startTime + elapsedMs + skippedMs, monotonic: () => elapsedMs },
    random: realRandom,
    log: () => undefined,
    leaderlessMs: 0,
    load: () => 0,
    onExpired: () => undefined,
  });
  run = loop.run();
  await loop.submit(seed(), signal);
});
afterEach(async () => {
  loop.stop();
  raft.fail();
  await run;
});

function createGatedDeploy(): CommandDefinition<Command> {
  const real = getDefinition(deploy("shop"), { features: managerFeatures });
  return {
    ...real,
    apply(draft, command, context) {
      checks.push("in cycle");
      return real.apply(draft, command, context);
    },
    *prepare(draft, command, context) {
      const prepared = yield* assertPresent(real.prepare, "prepare")(draft, command, context);
      const isGated = "id" in command && command.id === "shop";
      // The first pauses make the preparation count as long.
      for (let pause = 0; isGated && gate !== undefined && (pause < 10 || !gate.isOpen); pause += 1) {
        if (pause === 10) gate.reached();
        elapsedMs += 10;
        yield;
      }
      checks.push("outside");
      return prepared;
    },
  };
}

function deploy(id: string, options: readonly string[] = [], more: object = {}): Command {
  const spec = serviceSpec(`${id}_web`, [`label=${stackLabel}=${id}`, "replicas=0", ...options]);
  const secrets = [{ Name: `${id}_key`, Labels: { [stackLabel]: id }, Data: "eA==" }];
  const content = { services: [{ spec, dependsOn: [] }], networks: [], secrets, configs: [], warnings: [] };
  return { kind: "deployStack", id, ...content, by: "ci", ...more };
}

function createConfig(Name: string): Command {
  return { kind: "createConfig", spec: { Name, Labels: {}, Data: "eA==" }, by: "alice" };
}

function createSecret(Name: string): Command {
  return { kind: "createSecret", spec: { Name, Labels: {}, Data: "eA==" } };
}

/** Resolves when the next long check has read the state and is paused. */
function holdCheck(): Promise<void> {
  return new Promise((reached) => {
    gate = { reached, isOpen: false };
  });
}

async function startCheck(command: Command, requestSignal = signal): Promise<() => Promise<CommandResult>> {
  const held = holdCheck();
  const result = loop.submit(command, requestSignal);
  result.catch(() => undefined);
  await held;
  return () => {
    assertPresent(gate, "the gate").isOpen = true;
    return result;
  };
}

const listServices = (): readonly string[] => [...raft.store.state.services()].map(({ spec }) => spec.Name);
const listSecrets = (): readonly string[] => [...raft.store.state.secrets()].map(({ spec }) => spec.Name);
const listAudit = (): readonly string[] =>
  [...raft.store.state.auditBatches()].flatMap(({ changes }) => changes.map(({ asked }) => asked));

test("commits other writes and small deploys during a dry run, which reports the state at its start", async () => {
  const finish = await startCheck(deploy("shop", ["port=80:80"], { isDryRun: true }));
  await loop.submit(createConfig("other"), signal);
  await loop.submit(deploy("blog", ["port=80:80"]), signal);
  expect((await finish()).stack?.Changes).toMatchObject([{ Name: "shop_web", Effect: "create" }, { Kind: "secret" }]);
  expect([listServices(), listSecrets(), checks]).toEqual([["blog_web"], ["blog_key"], ["outside", "outside"]]);
});

test("checks a deploy once if only unrelated objects change, and stores it with the current time", async () => {
  const finish = await startCheck(deploy("shop"));
  await loop.submit(createConfig("other"), signal);
  expect((await finish()).stack?.Revision).toBe(1);
  expect([listServices(), checks]).toEqual([["shop_web"], ["outside"]]);
  expect(raft.store.state.stack("shop")?.revisions[0]?.createdAt).toBe(startTime + elapsedMs);
});

test("keeps the audit records of a deploy and of a write in the same millisecond, without a second check", async () => {
  await Promise.all([loop.submit(createConfig("other"), signal), loop.submit(deploy("blog"), signal)]);
  expect(checks).toEqual(["outside"]);
  expect(listAudit()).toEqual(expect.arrayContaining(["config create other", "secret create blog_key"]));
});

test.each([
  ["port", ["port=80:80"], /port '80' is already in use/],
  ["host", ["label=skein.http.host=shop.test", "label=skein.http.port=80"], /shop\.test/],
])("rejects a deploy without changes if another stack takes its %s during the check", async (_, options, error) => {
  const finish = await startCheck(deploy("shop", options));
  await loop.submit(deploy("blog", options), signal);
  await expect(finish()).rejects.toThrow(error);
  expect([listServices(), listSecrets()]).toEqual([["blog_web"], ["blog_key"]]);
  expect(raft.store.state.stack("shop")).toBeUndefined();
  expect(listAudit()).toContain("stack deploy shop");
});

test("rejects the second of two deploys with the same port in one planning cycle", async () => {
  raft.automatic = false;
  const arrival = raft.arrival();
  const blocker = loop.submit(createConfig("other"), signal);
  await arrival;
  const results = Promise.allSettled(["blog", "shop"].map((id) => loop.submit(deploy(id, ["port=80:80"]), signal)));
  await setImmediate();
  expect(checks).toEqual(["outside", "outside"]);
  raft.automatic = true;
  raft.commit();
  await blocker;
  expect((await results).map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
  expect([listServices(), listSecrets()]).toEqual([["blog_web"], ["blog_key"]]);
});

test("stops each outdated check before its end, and runs the third check in the planning cycle", async () => {
  const finish = await startCheck(deploy("shop"));
  const secondCheck = holdCheck();
  await loop.submit(createSecret("first"), signal);
  await secondCheck;
  await loop.submit(createSecret("second"), signal);
  expect((await finish()).stack?.Revision).toBe(1);
  expect(checks).toEqual(["in cycle"]);
});

test("checks a deploy again after a jump of the clock", async () => {
  const finish = await startCheck(deploy("shop"));
  const secondCheck = holdCheck();
  skippedMs = 86_400_000;
  await loop.submit(createConfig("other"), signal);
  await secondCheck;
  expect((await finish()).stack?.Revision).toBe(1);
  expect(checks).toEqual(["outside"]);
});

test("denies a dry run for another stack before the check", async () => {
  const caller = { name: "ci", role: "deploy", stacks: ["blog"] };
  await expect(loop.submit(deploy("shop", [], { isDryRun: true, caller }), signal)).rejects.toThrow("stack shop");
  expect([checks, listAudit()]).toEqual([[], ["stack deploy --dry-run shop"]]);
});

test("runs one long check at a time, and skips a waiting check whose request is aborted", async () => {
  const finish = await startCheck(deploy("shop", [], { isDryRun: true }));
  const request = new AbortController();
  const waiting = loop.submit(deploy("shop"), request.signal);
  const next = loop.submit(deploy("shop", [], { isDryRun: true }), signal);
  gate = { reached: () => expect.unreachable("a second long check"), isOpen: false };
  for (let iteration = 0; iteration < 30; iteration += 1) await setImmediate();
  request.abort(new Error("timed out"));
  await expect(waiting).rejects.toThrow("timed out");
  await Promise.all([finish(), next]);
  expect([listServices(), checks]).toEqual([[], ["outside", "outside"]]);
});

test("stops a check and writes nothing if its request is aborted", async () => {
  const request = new AbortController();
  const finish = await startCheck(deploy("shop"), request.signal);
  request.abort(new Error("timed out"));
  await expect(finish()).rejects.toThrow("timed out");
  await loop.submit(deploy("shop", [], { isDryRun: true }), signal);
  expect([listSecrets(), listAudit(), checks]).toEqual([[], [], ["outside"]]);
});

test("does not respond to a dry run if the leadership ends during the check", async () => {
  const finish = await startCheck(deploy("shop", [], { isDryRun: true }));
  loop.stop();
  await expect(finish()).rejects.toMatchObject({ code: "NO_LEADER" });
});
