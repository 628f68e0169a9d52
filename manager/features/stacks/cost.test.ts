import { expect, type MockInstance, test, vi } from "vitest";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { networkSpec } from "../../plan/scenario/spec.ts";
import { Table } from "../../store/table.ts";
import { deployer, StackClient } from "./test/client.ts";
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

/** Returns the number of rows that the work reads through scans and index lookups, in the state and in all drafts. */
async function countRowReads(work: () => Promise<unknown>): Promise<number> {
  const { all, find, has } = Table.prototype;
  let rows = 0;
  // `vi.spyOn` would keep every result in memory.
  Object.assign(Table.prototype, {
    *all() {
      for (const row of all.call(this)) {
        rows += 1;
        yield row;
      }
    },
    find(name: string, key: string) {
      const found = find.call(this, name, key);
      rows += found.length;
      return found;
    },
    has(name: string, key: string, isHidden?: (row: unknown) => boolean) {
      return has.call(this, name, key, (row) => {
        rows += 1;
        return isHidden?.(row) === true;
      });
    },
  });
  try {
    await work();
    return rows;
  } finally {
    Object.assign(Table.prototype, { all, find, has });
  }
}

/** Compares the work for 200 objects with the work for 50. Linear growth gives 4, and quadratic growth 16. */
async function expectLinearGrowth(work: (cluster: StackCluster, count: number) => Promise<unknown>): Promise<void> {
  const count = (objects: number): Promise<number> => countRowReads(() => work(new StackCluster(), objects));
  expect((await count(200)) / (await count(50))).toBeLessThan(5);
}

function toFile(count: number, line: string): Record<string, string> {
  return Object.fromEntries(repeat(count, String).map((index) => [`s${index}`, line.replaceAll("#", index)]));
}

test.each([
  "port=2000:80:host",
  "volume=data:/data",
  "volume=data:/data constraint=node.labels.zone==none",
  "volume=data:/var/lib/mysql",
  "volume=data:/data skein.standby=30s",
  "volume=data:/data:ro skein.standby=30s",
])("reads a linear number of rows for a dry run of services with %s", (line) =>
  expectLinearGrowth(({ admin }, count) => admin.deploy(toFile(count, `replicas=1 ${line}`), { DryRun: true })),
);

test("reads a linear number of rows to deploy services on one volume that no node can run", () =>
  expectLinearGrowth(({ admin }, count) =>
    admin.deploy(toFile(count, "replicas=1 network= volume=data:/data constraint=node.labels.zone==none")),
  ));

test.each([{}, { EnableIPv6: true }, { Options: { encrypted: "" } }])(
  "reads a linear number of rows for a dry run of networks with %j",
  (settings) =>
    expectLinearGrowth(({ admin }, count) => {
      const names = ["shop_default", ...repeat(count, (index) => `shop_n${index}`)];
      const Networks = names.map((name) => ({
        ...networkSpec(name, []),
        Labels: { [stackLabel]: "shop" },
        ...settings,
      }));
      return admin.deploy({ web: "" }, { Networks, DryRun: true });
    }),
);

test("gives the networks of one deploy distinct subnets and VXLAN IDs, and rejects an overlap between them", async () => {
  const { admin, world } = new StackCluster();
  const deploy = (...options: readonly string[]) => {
    const Networks = options.map((option, index) => ({
      ...networkSpec(index === 0 ? "shop_default" : `shop_n${index}`, [option]),
      Labels: { [stackLabel]: "shop" },
    }));
    return admin.deploy({ web: "" }, { Networks });
  };
  await expect(deploy("", "subnet=10.0.1.128/25")).rejects.toThrow("10.0.1.128/25 and 10.0.1.0/24");
  await deploy("", "subnet=10.0.2.0/23", "");
  expect([...world.state.networks()].filter(({ kind }) => kind === "overlay")).toMatchObject([
    { subnet: "10.0.1.0/24", vni: 4_097 },
    { subnet: "10.0.2.0/23", vni: 4_098 },
    { subnet: "10.0.4.0/24", vni: 4_099 },
  ]);
});

test("prints at most two warnings per service about many writers of a standby volume", async () => {
  const file = toFile(30, "replicas=1 volume=data:/data skein.standby=30s");
  const { Warnings } = await new StackCluster().admin.deploy(file, { DryRun: true });
  const blocked = Warnings.filter((warning) => warning.includes("cannot be refreshed"));
  expect(blocked.length).toBeLessThanOrEqual(60);
  expect(blocked[0]).toContain("service shop_s0 cannot be refreshed while service shop_s1 (one of several");
});

test("finds the database and the standby copy among many other users of a volume", async () => {
  const file = {
    ...toFile(30, "replicas=1 volume=data:/files"),
    db: "replicas=1 volume=data:/var/lib/mysql skein.standby=30s",
  };
  const { Warnings } = await new StackCluster().admin.deploy(file, { DryRun: true });
  expect(Warnings.join("\n")).toMatch(/shop_s29 and service shop_db can both write/);
  expect(Warnings.join("\n")).toMatch(/shop_db cannot be refreshed while service shop_s29 can/);
});

test("reads a linear number of rows for a dry run of a caller that is limited to the stack", () =>
  expectLinearGrowth(({ world }, count) =>
    new StackClient(world, deployer).deploy(toFile(count, "volume=shop_v#-{{.Task.Slot}}:/data"), { DryRun: true }),
  ));

test("reads a linear number of rows for a dry run of services with a network and a port each", () =>
  expectLinearGrowth(({ admin }, count) => {
    const Networks = repeat(count, (index) => `shop_n${index}`).map((name) => ({
      ...networkSpec(name, []),
      Labels: { [stackLabel]: "shop" },
    }));
    return admin.deploy(toFile(count, "network=shop_n# port=0:80"), { Networks, DryRun: true });
  }));

const toRouteLine = (path: string): string => `skein.http.host=shop.test skein.http.port=80 skein.http.path=${path}`;
const allow = "skein.http.allow=10.0.0.0/8";

test("reads a linear number of rows to update services with a protected path on one host", async () => {
  const count = async (services: number): Promise<number> => {
    const { admin } = new StackCluster();
    const line = `replicas=0 ${toRouteLine("/p#")} ${allow}`;
    await admin.deploy(toFile(services, line));
    return await countRowReads(() => admin.deploy(toFile(services, `${line} image=app:2`), { DryRun: true }));
  };
  expect((await count(200)) / (await count(50))).toBeLessThan(5);
});

test("parses a linear number of image names to update services with release commands of different images", async () => {
  const count = (services: number): Promise<number> => {
    const file = toFile(services, "replicas=0 network= skein.release.command=true");
    const { admin } = new StackCluster();
    return admin.deploy(file).then(async () => {
      const split = vi.spyOn(String.prototype, "split");
      try {
        await admin.deploy(file, { DryRun: true });
        return split.mock.calls.length;
      } finally {
        split.mockRestore();
      }
    });
  };
  expect((await count(200)) / (await count(50))).toBeLessThan(5);
});

test("reads a linear number of rows for a dry run of new services with a protected path on one host", () =>
  expectLinearGrowth(({ admin }, count) =>
    admin.deploy(toFile(count, `replicas=0 ${toRouteLine("/p#")} ${allow}`), { DryRun: true }),
  ));
