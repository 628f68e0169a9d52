import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { complete } from "../../base/pausable.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";
import { createDraft, type Draft } from "../store/draft.ts";
import { getWriterWarnings, rejectRenamedWriters, rejectSecondDatabaseServer } from "./writers.ts";

const stack = "label=com.docker.stack.namespace=shop";
const postgres = "image=postgres:16 volume=data:/var/lib/postgresql/data";
const app = "image=app:1 volume=data:/data";

function start(options: string): ScenarioRunner {
  const scenario = new ScenarioRunner();
  for (const line of ["store m1", "holds m1", `create db ${stack} ${options}`, "work", "holds m1 data"])
    scenario.run(line);
  return scenario;
}

function isRejected(check: () => void): boolean {
  try {
    check();
    return false;
  } catch (error) {
    expect(String(error)).toMatch(/second server.*--prune/);
    return true;
  }
}

test.each([
  ["a database", postgres, postgres, true, true],
  ["a database with a new tag", postgres, `${postgres} image=postgres:16.4 env=A=1`, true, true],
  ["a database with another image", postgres, `${postgres} image=postgis/postgis`, true, false],
  ["Redis", `${app} image=redis:7`, `${app} image=redis:7`, true, true],
  ["an application", app, app, true, false],
  [
    "an application on a host path",
    "image=app:1 volume=/srv/app:/data",
    "image=app:1 volume=/srv/app:/data",
    true,
    false,
  ],
  ["a service with a built image", `${app} image=db`, `${app} image=new`, true, false],
  ["another application", app, `${app} image=nginx`, false, false],
  ["a database without replicas", `${postgres} replicas=0`, postgres, false, false],
  ["a database in another directory", postgres, `${postgres} env=PGDATA=/var/lib/postgresql/data/2`, false, false],
  ["a database on another node", postgres, `${postgres} constraint=node.hostname!=m1`, false, false],
])("decides whether a new name for %s is a second server", (_, before, after, withFile, withoutFile) => {
  const { state } = start(before).world;
  const spec = serviceSpec("new", [stack, ...after.split(" ")]);
  expect(isRejected(() => complete(rejectRenamedWriters(state, [spec], [...state.services()])))).toBe(withFile);
  expect(isRejected(() => rejectSecondDatabaseServer(state, spec))).toBe(withoutFile);
});

test.each([
  [`create web ${stack} ${app}`, "service web and service db can both write to volume data"],
  [`create web ${app}`, "service web and a service of another stack can both write"],
])("warns once about '%s'", (line, warning) => {
  const scenario = start(app);
  const turn = vi.spyOn(scenario.world, "turn");
  const getWarnings = (command: string): readonly string[] => {
    scenario.run(command);
    return turn.mock.results.at(-1).value.results[0].warnings;
  };
  expect(getWarnings(line)).toEqual([expect.stringContaining(warning)]);
  expect(getWarnings(`update ${line.split(" ")[1]} image=app:2`)).toEqual([]);
});

test("does not warn about readers, jobs or disposable data", () => {
  const { state } = start(app).world;
  const [reader, ...others] = [[], ["job=1:1"], ["skein.volume-affinity=off"]].map((more) =>
    serviceSpec("new", [...app.split(" "), ...more]),
  );
  Object.assign(reader.TaskTemplate.ContainerSpec.Mounts[0], { ReadOnly: true });
  for (const spec of [reader, ...others]) expect(getWriterWarnings(state, spec, undefined)).toEqual([]);
});

test("creates a renamed database only after the old service was removed, and starts it once the old task has stopped", () => {
  const scenario = start(postgres);
  const create = `create new ${stack} ${postgres}`;
  expect(scenario.run(create)).toContain("--prune");
  scenario.run("rm db");
  expect(scenario.run(create)).toContain("waiting for the removed service db");
  expect(scenario.run("work")).toContain("new.1a running on m1");
});

test.each([
  ["a new media volume", "volume=media:/media", 0],
  ["a volume that is already shared", app, 0],
  ["a new database volume", "volume=rows:/var/lib/mysql", 1],
])("warns at most once about a further writer of %s", (_, options, count) => {
  const scenario = start(app);
  for (const name of ["web", "worker"]) {
    scenario.run(`create ${name} ${options}`);
    expect(getWriterWarnings(scenario.world.state, serviceSpec("new", options.split(" ")), undefined)).toHaveLength(
      count,
    );
  }
});

test("rejects the same database server in a renamed stack", () => {
  const { state } = start(postgres).world;
  const spec = serviceSpec("new", `${stack}2 ${postgres}`.split(" "));
  expect(() => complete(rejectRenamedWriters(state, [spec], []))).toThrow("outside this stack");
  expect(() => rejectSecondDatabaseServer(state, spec)).toThrow("outside this stack");
});

test("warns when the old service of a renamed database is started again", () => {
  const scenario = start(postgres);
  const { id } = scenario.world.state.serviceByName("db");
  scenario.world.mustRun({ kind: "stopService", id, stopped: true });
  scenario.run(`create new ${stack} ${postgres}`);
  const [result] = scenario.world.turn([{ kind: "stopService", id, stopped: false }]).results;
  expect(result.warnings).toEqual([expect.stringContaining("can both write")]);
});

function withSubpath(spec: ServiceSpec, Subpath: string): ServiceSpec {
  Object.assign(spec.TaskTemplate.ContainerSpec.Mounts[0], { VolumeOptions: { Subpath } });
  return spec;
}

const emptyState = start("replicas=0").world.state;

function storeServices(specs: readonly ServiceSpec[]): readonly [Draft, readonly Service[]] {
  const draft = createDraft(emptyState);
  const rows = specs.map((spec) => ({ ...emptyState.serviceByName("db"), id: spec.Name, spec }) as Service);
  for (const row of rows) draft.put("service", row);
  return [draft, rows];
}

test.each([
  ["the same stack", "PGDATA", stack],
  ["the same stack", "subpath", stack],
  ["another stack", "PGDATA", `${stack}2`],
  ["another stack", "subpath", `${stack}2`],
])("compares a linear number of databases with those of %s if each has its own %s", (_, difference, oldStack) => {
  const count = (services: number): number => {
    const [old, added] = [
      ["old", oldStack],
      ["new", stack],
    ].map(([prefix, label]) =>
      Array.from({ length: services }, (_, index) => {
        const [name, options] = [`${prefix}${index}`, [label, ...postgres.split(" ")]];
        return difference === "subpath"
          ? withSubpath(serviceSpec(name, options), `dbs/${name}`)
          : serviceSpec(name, [...options, `env=PGDATA=/var/lib/postgresql/data/${name}`]);
      }),
    );
    const [view, rows] = storeServices(old);
    // Each comparison looks up the name of the new service.
    const lookup = vi.spyOn(view, "serviceByName");
    complete(rejectRenamedWriters(view, added, oldStack === stack ? rows : []));
    return lookup.mock.calls.length;
  };
  expect(count(40) / count(10)).toBeLessThan(5);
});

test("rejects the same renamed writers as a comparison of all pairs", () => {
  const mount = fc.record({
    Source: fc.constantFrom("a", "b"),
    Target: fc.constantFrom("/var/lib/mysql", "/files"),
    Subpath: fc.constantFrom("", "x", "x/", "x/y", "xy", "x/x/x/x/x/x/x/x/1", "x/x/x/x/x/x/x/x/2"),
  });
  const writer = fc.record({
    image: fc.constantFrom("mysql", "mariadb"),
    Args: fc.constantFrom([], ["run"]),
    Env: fc.constantFrom([], [], ["PGDATA=/files"]),
    mounts: fc.uniqueArray(mount, { minLength: 1, maxLength: 2, selector: ({ Target }) => Target }),
    isForeign: fc.boolean(),
  });
  const writers = fc.array(writer, { minLength: 1, maxLength: 4 });
  fc.assert(
    fc.property(writers, writers, (oldWriters, newWriters) => {
      const [old, added] = [oldWriters, newWriters].map((list, side) =>
        list.map(({ image, Args, Env, mounts, isForeign }, index) => {
          const spec = serviceSpec(`s${side}${index}`, [
            side === 0 && isForeign ? `${stack}2` : stack,
            `image=${image}`,
          ]);
          const Mounts = mounts.map(({ Subpath, ...rest }) => ({
            Type: "volume",
            ...rest,
            VolumeOptions: { Subpath },
          }));
          Object.assign(spec.TaskTemplate.ContainerSpec, { Args, Env, Mounts });
          return spec;
        }),
      );
      const isDatabase = ({ Env }, { Target }): boolean => Target === "/var/lib/mysql" || Env.length > 0;
      const isSameServer = (left, right): boolean => left.image === right.image && `${left.Args}` === `${right.Args}`;
      const toPath = ({ Source, Subpath }): string => `${Source}/${Subpath}/`.replace("//", "/");
      const findMount = (next, before) =>
        next.mounts.find(
          (own) =>
            `${next.Env}` === `${before.Env}` &&
            before.mounts.some(({ Source, Target }) => Source === own.Source && Target === own.Target) &&
            (isDatabase(before, own)
              ? next.image === before.image || `${next.Args}` === `${before.Args}`
              : isSameServer(next, before)) &&
            before.mounts.map(toPath).some((path) => path.startsWith(toPath(own)) || toPath(own).startsWith(path)),
        );
      const errors: string[] = [];
      for (const [index, next] of newWriters.entries())
        for (const { Source } of next.mounts.filter((each) => isDatabase(next, each)))
          for (const before of oldWriters.filter((each) => each.isForeign && isSameServer(next, each)))
            if (
              before.mounts.some((each) => each.Source === Source && isDatabase(before, each)) &&
              findMount(next, before)
            )
              errors.push(`s1${index} would start a second server on the files in volume ${Source},`);
      for (const [oldIndex, before] of oldWriters.entries())
        for (const { Source } of before.isForeign ? [] : before.mounts)
          for (const [index, next] of newWriters.entries()) {
            const found = next.mounts.some((each) => each.Source === Source) && findMount(next, before);
            if (found)
              errors.push(
                `s1${index} would start a second server on the files of service s0${oldIndex} in volume ${found.Source},`,
              );
          }
      const [view, rows] = storeServices(old);
      const leftovers = rows.filter((_, index) => !oldWriters[index].isForeign);
      const check = (): void => complete(rejectRenamedWriters(view, added, leftovers));
      if (errors.length === 0) check();
      else expect(check).toThrow(errors[0]);
    }),
    { numRuns: 1_000 },
  );
});
