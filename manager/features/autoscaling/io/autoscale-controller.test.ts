import { expect, test } from "vitest";
import { SkeinError } from "../../../../model/shared/error.ts";
import { VirtualLeader } from "../../../io/controller/test/virtual-leader.ts";
import { ScenarioRunner } from "../../../plan/scenario/runner.ts";
import { createAutoscaleController } from "./autoscale-controller.ts";

const intervalMs = 10_000;

/** Creates two nodes and a service that autoscales between 1 and 4 replicas, with a configurable CPU usage per task. */
function world() {
  const script = new ScenarioRunner();
  const { world } = script;
  const away = new Set<string>();
  let used = 0;
  const leader = new VirtualLeader(world, (port) => [
    createAutoscaleController(port, async ({ serviceName, nodeId }) => {
      if (serviceName !== "web") throw new Error("only web is autoscaled");
      if (away.has(nodeId ?? "")) throw new SkeinError("UNAVAILABLE", { reason: `node ${nodeId} is not reachable` });
      return { cpuNanos: used, at: world.now };
    }),
  ]);
  for (const line of ["nodes w1", "create web replicas=1 skein.autoscale=1..4", "create other replicas=1", "work"])
    script.run(line);
  return {
    measure: async (cores: number) => {
      await leader.clock.advance(0);
      used += cores * intervalMs * 1e6;
      await leader.clock.advance(intervalMs);
      script.run("work");
    },
    replicas: () => world.state.serviceByName("web")?.spec.Mode.Replicated?.Replicas,
    logged: () => leader.logs.map(({ message, fields }) => `${message} ${JSON.stringify(fields)}`),
    away,
    script,
    clock: leader.clock,
  };
}

test("has a timer only while a service is autoscaled", async () => {
  const { script, clock } = world();
  await clock.advance(0);
  expect(clock.timerCount).toBe(1);
  script.run("rm web");
  await clock.advance(intervalMs);
  expect(clock.timerCount).toBe(0);
  script.run("update other skein.autoscale=1..4");
  await clock.advance(0);
  expect(clock.timerCount).toBe(1);
});

test("scales a service based on its tasks' CPU usage between two measurements", async () => {
  const { measure, replicas, logged, clock } = world();
  await clock.advance(0);
  expect(replicas()).toBe(1); // One measurement is not enough to compute the CPU usage.
  await measure(2);
  expect(replicas()).toBe(3);
  expect(logged()).toEqual([
    'autoscaled service {"service":"web","from":1,"replicas":3,"reason":"average CPU usage per task is 200% of 1 core (target: 80%)"}',
  ]);
  await measure(0.8);
  expect(replicas()).toBe(3);
  for (let minutes = 0; minutes < 5 * 6 + 1; minutes += 1) await measure(0.01);
  expect(replicas()).toBe(1);
});

test("leaves a service unchanged and logs the cause when its tasks cannot be measured", async () => {
  const { measure, replicas, logged, away } = world();
  for (const node of ["m1", "w1"]) away.add(node);
  await measure(2);
  await measure(2);
  expect(replicas()).toBe(1);
  expect(logged()[0]).toMatch(/^failed to autoscale service \{"service":"web","error":"node \w+ is not reachable"\}$/);
});
