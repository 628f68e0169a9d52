import { expect, type MockInstance, test, vi } from "vitest";
import { StackCluster } from "./test/cluster.ts";

function repeat(count: number, create: (index: number) => string): readonly string[] {
  return Array.from({ length: count }, (_, index) => create(index));
}

/** Returns the number of calls during a dry run that updates these services. */
async function countCalls(lines: readonly string[], spy: (cluster: StackCluster) => MockInstance): Promise<number> {
  const cluster = new StackCluster();
  const toFile = (version: number) =>
    Object.fromEntries(lines.map((line, index) => [`s${index}`, `${line} replicas=1 image=app:${version}`]));
  await cluster.admin.deploy(toFile(1));
  const calls = spy(cluster);
  try {
    await cluster.admin.deploy(toFile(2), { DryRun: true });
    return calls.mock.calls.length;
  } finally {
    calls.mockRestore();
  }
}

test("compares about ten times as many paths for ten times as many protected routes", async () => {
  const hosts = repeat(10, (index) => `shop${index}.test`).join();
  const toRoute = (name: string, path: string, ...settings: readonly string[]): string =>
    [`host=${hosts}`, `path=${path}`, "port=80", ...settings]
      .map((each) => `label=skein.http.${name}.${each}`)
      .join(" ");
  const count = (routes: number): Promise<number> => {
    const toRoutes = (service: number): string =>
      repeat(routes, (route) => toRoute(`r${route}`, `/s${service}r${route}`, "allow=10.0.0.0/8")).join(" ");
    // Each comparison of paths ignores their case.
    return countCalls([toRoute("main", "/"), ...repeat(2, toRoutes)], () => vi.spyOn(String.prototype, "toLowerCase"));
  };
  expect((await count(30)) / (await count(3))).toBeLessThan(12);
});

test("compares about ten times as many pairs for ten times as many services on one volume", async () => {
  // The comparison of two writers reads the nodes.
  const count = (services: number): Promise<number> =>
    countCalls(
      repeat(services, () => "volume=uploads:/uploads"),
      ({ world }) => vi.spyOn(world.state, "all"),
    );
  expect((await count(50)) / (await count(5))).toBeLessThan(12);
});
