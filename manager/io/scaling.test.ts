import { expect, test } from "vitest";
import { SkeinError } from "../../base/error.ts";
import { Script } from "../plan/scenario/script.ts";
import { Scaling } from "./scaling.ts";

const lookMs = 10_000;

/** Creates two nodes and a service that autoscales between 1 and 4 replicas, with a configurable CPU usage per task. */
function world(): {
  look: (cores: number) => Promise<void>;
  replicas: () => number | undefined;
  logged: string[];
  away: Set<string>;
} {
  const script = new Script();
  for (const line of ["nodes w1", "create web replicas=1 skein.autoscale=1..4", "create other replicas=1", "work"])
    script.run(line);
  const { world } = script;
  const [logged, away]: [string[], Set<string>] = [[], new Set()];
  let used = 0;
  const scaling = new Scaling({
    view: () => world.state,
    clock: { now: () => world.now },
    usageOf: async ({ serviceName, nodeId }) => {
      if (serviceName !== "web") throw new Error("nobody scales the others");
      if (away.has(nodeId ?? "")) throw new SkeinError("UNAVAILABLE", { reason: `node ${nodeId} is not reachable` });
      return { cpuNanos: used, at: world.now };
    },
    submit: async (command) => world.must(command),
    log: (message, fields) => logged.push(`${message} ${JSON.stringify(fields)}`),
  });
  return {
    look: async (cores) => {
      world.now += lookMs;
      used += cores * lookMs * 1e6;
      await scaling.look(new AbortController().signal);
      script.run("work");
    },
    replicas: () => world.state.serviceByName("web")?.spec.Mode.Replicated?.Replicas,
    logged,
    away,
  };
}

test("scales a service by its tasks' CPU usage between two measurements", async () => {
  const { look, replicas, logged } = world();
  await look(2);
  expect(replicas()).toBe(1); // One measurement is not enough to compute the CPU usage.
  await look(2);
  expect(replicas()).toBe(3);
  expect(logged).toEqual([
    'autoscaled service {"service":"web","from":1,"replicas":3,"reason":"average CPU usage per task is 200% of 1 core (target: 80%)"}',
  ]);
  await look(0.8);
  expect(replicas()).toBe(3);
  for (let minutes = 0; minutes < 5 * 6 + 1; minutes += 1) await look(0.01);
  expect(replicas()).toBe(1);
});

test("leaves a service unchanged and logs the cause when its tasks cannot be measured", async () => {
  const { look, replicas, logged, away } = world();
  for (const node of ["m1", "w1"]) away.add(node);
  await look(2);
  await look(2);
  expect(replicas()).toBe(1);
  expect(logged[0]).toMatch(
    /^failed to autoscale service \{"service":"web","error":"node \w+ is not reachable now"\}$/,
  );
});
