import { Readable } from "node:stream";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import type { ContainerSpec, Healthcheck } from "../../../model/service/spec.ts";
import type { ContainerStatus } from "../../container.ts";
import type { ContainerEvent, Engine, LogLine } from "../engine.ts";
import type { ContainerPlan } from "../plan.ts";

/** An engine under test, with hooks that control its containers. */
export interface EngineFixture {
  readonly engine: Engine;
  /** An image that contains a shell and is already present on the engine. */
  readonly image: string;
  /** The spec of a container that runs until it receives SIGTERM. */
  readonly sleeper: Partial<ContainerSpec>;
  /** Makes a running container exit with that code. */
  end(name: string, exitCode: number): Promise<void>;
  /** Makes the container print two lines: "out" on stdout, "err" on stderr. */
  printTwo(name: string): Promise<void>;
  /** Makes the container's `healthcheck` succeed from now on. */
  becomeHealthy(name: string): Promise<void>;
  readonly healthcheck: Healthcheck;
  readonly network: EngineNetwork;
  close(): Promise<void>;
}

const deadlineMs = 60_000;
const ownerLabel = "skein.contract";
const prefix = "skein-contract";

/**
 * Defines the tests that every Engine implementation must pass. They run against both the real Docker Engine and the
 * in-memory fake.
 */
export function engineContract(name: string, open: () => Promise<EngineFixture>): void {
  describe(name, () => {
    let fixture: EngineFixture;
    let count = 0;

    beforeAll(async () => {
      fixture = await open();
    });
    afterEach(async () => {
      for (const { id } of await fixture.engine.list(ownerLabel)) await fixture.engine.remove(id);
      for (const network of await fixture.engine.networks(ownerLabel)) await fixture.engine.removeNetwork(network.name);
    });
    afterAll(() => fixture.close());

    function plan(
      container: Partial<ContainerSpec> = fixture.sleeper,
      more: Partial<ContainerPlan> = {},
    ): ContainerPlan {
      count += 1;
      return {
        name: `${prefix}-${count}`,
        labels: { [ownerLabel]: "", number: `${count}` },
        spec: { ContainerSpec: { Image: fixture.image, ...container }, ForceUpdate: 0, Runtime: "container" },
        networking: { attachments: [], dns: [] },
        files: [],
        ...more,
      };
    }

    async function createAndStart(containerPlan = plan()): Promise<string> {
      const id = await fixture.engine.create(containerPlan);
      await fixture.engine.start(id);
      return id;
    }

    async function untilState(id: string, state: ContainerStatus["state"]): Promise<ContainerStatus> {
      const deadline = Date.now() + deadlineMs;
      for (;;) {
        const status = await fixture.engine.inspect(id);
        if (status?.state === state) return status;
        if (Date.now() > deadline) throw new Error(`container ${id} is ${status?.state}, not ${state}`);
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }

    test("responds to ping and info", async () => {
      await fixture.engine.ping();
      const info = await fixture.engine.info();
      expect(info).toMatchObject({ os: "linux", architecture: expect.any(String), version: expect.any(String) });
      expect(info.cpus).toBeGreaterThan(0);
      expect(info.memoryBytes).toBeGreaterThan(1_000_000);
    });

    test("looks up and removes images", async () => {
      expect(await fixture.engine.imageId(fixture.image)).toMatch(/^sha256:/);
      expect(await fixture.engine.imageId("skein/absent:none")).toBe(undefined);
      await fixture.engine.removeImage("skein/absent:none");
      await fixture.engine.create(plan());
      await expect(fixture.engine.removeImage(fixture.image)).rejects.toMatchObject({ kind: "conflict" });
    });

    test("creates, starts, stops and removes a container", async () => {
      const containerPlan = plan();
      const { engine } = fixture;
      const id = await engine.create(containerPlan);
      const labels = expect.objectContaining(containerPlan.labels);
      expect(await engine.inspect(id)).toMatchObject({
        id,
        name: containerPlan.name,
        labels,
        state: "created",
        pid: 0,
      });
      expect(await engine.list(ownerLabel)).toMatchObject([{ id, labels, state: "created" }]);
      await engine.start(id);
      const running = await engine.inspect(containerPlan.name);
      expect(running).toMatchObject({ id, state: "running", health: "none", stopSignal: "SIGTERM" });
      expect(running?.pid).toBeGreaterThan(0);
      await engine.start(id); // Starting a running container changes nothing.
      expect((await engine.inspect(id))?.pid).toBe(running?.pid);
      await engine.signal(id, "SIGTERM");
      expect((await untilState(id, "exited")).exitCode).toBe(143);
      expect(await engine.list(ownerLabel)).toMatchObject([{ id, state: "exited" }]);
      await engine.remove(id);
      expect(await engine.inspect(id)).toBe(undefined);
      expect(await engine.list(ownerLabel)).toEqual([]);
    });

    test("runs a health check on request, within one run of the engine", async () => {
      const { engine } = fixture;
      const run = await engine.identifyRun();
      const containerPlan = plan({ ...fixture.sleeper, Healthcheck: fixture.healthcheck });
      const id = await createAndStart(containerPlan);
      const check = () => engine.passesHealthCheck(id, new AbortController().signal);
      expect(await check()).toBe(false);
      await fixture.becomeHealthy(containerPlan.name);
      await expect.poll(check, { timeout: deadlineMs }).toBe(true);
      expect(await engine.identifyRun()).toBe(run);
    });

    test("does not change or remove a volume that is in use", async () => {
      const { engine } = fixture;
      const withVolume = (o: string): Partial<ContainerSpec> => {
        const Options = { type: "tmpfs", device: "tmpfs", o };
        const VolumeOptions = { DriverConfig: { Name: "local", Options } };
        return { ...fixture.sleeper, Mounts: [{ Type: "volume", Source: volume, Target: "/data", VolumeOptions }] };
      };
      const volume = `${prefix}-volume`;
      expect(await engine.volume(volume)).toBe(undefined);
      await engine.removeVolume(volume);
      const first = plan(withVolume("size=1m"));
      const [one, two] = [await engine.create(first), await engine.create(plan(withVolume("size=2m")))];
      const found = await engine.volume(volume);
      expect(found).toMatchObject({ driver: "local", options: { type: "tmpfs", device: "tmpfs", o: "size=1m" } });
      expect(found?.users.map(({ id }) => id).sort()).toEqual([one, two].sort());
      expect(found?.users).toContainEqual(expect.objectContaining({ id: one, name: first.name, state: "created" }));
      await expect(engine.removeVolume(volume)).rejects.toMatchObject({ kind: "conflict" });
      for (const id of [one, two]) await engine.remove(id);
      await engine.removeVolume(volume);
      expect(await engine.volume(volume)).toBe(undefined);
    });

    test("reports a container's exit code", async () => {
      const containerPlan = plan();
      const id = await createAndStart(containerPlan);
      await fixture.end(containerPlan.name, 7);
      expect(await untilState(id, "exited")).toMatchObject({ exitCode: 7, pid: 0 });
    });

    test("kills a container with SIGKILL", async () => {
      const id = await createAndStart();
      await fixture.engine.signal(id, "SIGKILL");
      expect((await untilState(id, "exited")).exitCode).toBe(137);
    });

    test("tolerates operations on a container that no longer exists", async () => {
      const id = await createAndStart();
      await fixture.engine.remove(id); // Force-removes the running container.
      await fixture.engine.remove(id);
      await fixture.engine.signal(id, "SIGTERM");
      expect(await fixture.engine.inspect(id)).toBe(undefined);
      await expect(fixture.engine.start(id)).rejects.toMatchObject({ name: "EngineError", kind: "absent" });
    });

    test("rejects a duplicate container name", async () => {
      const containerPlan = plan();
      await fixture.engine.create(containerPlan);
      await expect(fixture.engine.create(containerPlan)).rejects.toMatchObject({ kind: "conflict" });
    });

    test("rejects a missing image", async () => {
      const created = fixture.engine.create(plan({ Image: "skein/absent:none" }));
      await expect(created).rejects.toMatchObject({
        kind: "absent",
        message: expect.stringContaining("No such image"),
      });
    });

    test("emits events only for containers that have the requested label", async () => {
      const abort = new AbortController();
      const seen = collect(await fixture.engine.events(ownerLabel, abort.signal), 3);
      const containerPlan = plan();
      await createAndStart(plan(fixture.sleeper, { labels: { other: "" }, name: `${prefix}-other` }));
      const id = await createAndStart(containerPlan);
      await fixture.engine.remove(id);
      const events = await seen;
      abort.abort();
      await fixture.engine.remove(`${prefix}-other`);
      expect(events.map(({ action, containerId }: ContainerEvent) => [action, containerId])).toEqual([
        ["start", id],
        ["die", id],
        ["destroy", id],
      ]);
      expect(events[0]?.labels).toMatchObject(containerPlan.labels);
    });

    test("emits an event when a container's health changes", async () => {
      const { engine, healthcheck } = fixture;
      const containerPlan = plan({ ...fixture.sleeper, Healthcheck: healthcheck });
      const abort = new AbortController();
      const seen = collect(await engine.events(ownerLabel, abort.signal), 2);
      const id = await createAndStart(containerPlan);
      expect(await engine.inspect(id)).toMatchObject({ state: "running", health: "starting" });
      expect(await engine.list(ownerLabel)).toMatchObject([{ state: "running", health: "starting" }]);
      await fixture.becomeHealthy(containerPlan.name);
      expect((await seen).map(({ action }) => action)).toEqual(["start", "health"]);
      abort.abort();
      expect(await engine.inspect(id)).toMatchObject({ state: "running", health: "healthy" });
      expect(await engine.list(ownerLabel)).toMatchObject([{ state: "running", health: "healthy" }]);
    });

    test("follows logs, and supports selecting a stream and the last lines", async () => {
      const containerPlan = plan();
      const id = await createAndStart(containerPlan);
      const abort = new AbortController();
      const request = { follow: true, stdout: true, stderr: true, tail: "all", since: "" };
      const following = collectLines(fixture.engine.logs(id, request, abort.signal), 2);
      await fixture.printTwo(containerPlan.name);
      expect((await following).map(formatLine).sort()).toEqual(["stderr err\n", "stdout out\n"]);
      abort.abort();
      const once = { ...request, follow: false };
      const errors = await collectLines(
        fixture.engine.logs(id, { ...once, stdout: false }, AbortSignal.timeout(deadlineMs)),
      );
      expect(errors.map(formatLine)).toEqual(["stderr err\n"]);
      expect(errors[0]?.timestamp).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+Z$/);
      const last = await collectLines(fixture.engine.logs(id, { ...once, tail: "1" }, AbortSignal.timeout(deadlineMs)));
      expect(last.length).toBe(1);
    });

    test("creates a network only once, and removes it only when it is unused", async () => {
      const { engine, network } = fixture;
      await engine.ensureNetwork(network, ownerLabel);
      await engine.ensureNetwork(network, ownerLabel);
      const labels = expect.objectContaining({ ...network.labels, [ownerLabel]: "" });
      expect(await engine.networks(ownerLabel)).toEqual([{ name: network.name, labels }]);
      const networking = { attachments: [{ network, address: "" }], dns: [] };
      await createAndStart(plan(fixture.sleeper, { networking }));
      await expect(engine.removeNetwork(network.name)).rejects.toMatchObject({ kind: "conflict" });
      for (const { id } of await engine.list(ownerLabel)) await engine.remove(id);
      await engine.removeNetwork(network.name);
      await engine.removeNetwork(network.name);
      expect(await engine.networks(ownerLabel)).toEqual([]);
    });

    test("recreates a network whose settings changed", async () => {
      const { engine, network } = fixture;
      const second = { ...network, name: `${network.name}-2`, subnet: "172.31.252.0/24", gateway: "172.31.252.1" };
      await engine.ensureNetwork(network, ownerLabel);
      await engine.ensureNetwork({ ...network, subnet: "172.31.253.0/24", gateway: "172.31.253.1" }, ownerLabel);
      await engine.ensureNetwork(second, ownerLabel);
      const networking = { attachments: [{ network, address: "172.31.253.9" }], dns: [] };
      const id = await engine.create(plan(fixture.sleeper, { networking }));
      await engine.connect(id, { network: second, address: "172.31.252.9" });
      await engine.start(id);
      await expect(engine.removeNetwork(second.name)).rejects.toMatchObject({ kind: "conflict" });
    });

    test("throws only EngineError", async () => {
      const failures = [
        fixture.engine.start("absent"),
        fixture.engine.connect("absent", { network: { ...fixture.network, name: "absent" }, address: "" }),
        collectLines(
          fixture.engine.logs(
            "absent",
            { follow: false, stdout: true, stderr: true, tail: "", since: "" },
            AbortSignal.timeout(deadlineMs),
          ),
        ),
        fixture.engine.pull("skein.invalid/absent:none", {
          registryAuth: undefined,
          signal: AbortSignal.timeout(deadlineMs),
        }),
      ];
      for (const failure of await Promise.allSettled(failures)) {
        expect(failure).toMatchObject({ status: "rejected", reason: expect.any(EngineError) });
      }
    });
  });
}

function formatLine({ stream, text }: LogLine): string {
  return `${stream} ${new TextDecoder().decode(text)}`;
}

async function collect<Value>(values: AsyncIterable<Value>, max = Number.POSITIVE_INFINITY): Promise<Value[]> {
  const all: Value[] = [];
  for await (const value of values) {
    all.push(value);
    if (all.length === max) break;
  }
  return all;
}

function collectLines(batches: AsyncIterable<readonly LogLine[]>, max?: number): Promise<LogLine[]> {
  return collect(
    Readable.from(batches).flatMap((lines: readonly LogLine[]) => lines),
    max,
  );
}
