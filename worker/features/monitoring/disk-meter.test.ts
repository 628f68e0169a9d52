import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { measureEngineDisk } from "../../engine/docker/disk-usage.ts";
import { taskWith } from "../../test/sample.ts";
import { DiskMeter } from "./disk-meter.ts";

function createMeter() {
  const directory = mkdtempSync(join(tmpdir(), "skein-disk-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const files = {
    "containers/a/a-json.log": 1,
    "containers/a/a-json.log.1": 2,
    "containers/a/config.v2.json": 64,
    "containers/b/local-logs/container.log.1.gz": 4,
    "task-logs/t.gz": 8,
  };
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), Buffer.alloc(bytes));
  }
  const time = { now: 0 };
  const call = vi.fn(async () => {
    time.now += 1_000;
    return {
      LayersSize: 1_000,
      Containers: [{ Id: "a", Names: ["/web"], SizeRw: 500 }, { Id: "b" }],
      Volumes: [100, -1].map((Size) => ({ Name: "data", UsageData: { Size } })),
      BuildCache: [true, false].map((Shared) => ({ Size: 200, Shared })),
    };
  });
  const Mounts = ["/srv/data", "/srv/data/inner"].map((Source) => ({ Type: "bind", Source, Target: Source }));
  const meter = new DiskMeter({
    engine: {
      info: async () => ({ directory }),
      measureDisk: (signal) => measureEngineDisk({ call }, { directory }, signal),
      volumeStore: { measure: async () => 20 },
    },
    clock: { monotonic: () => time.now },
    log: () => undefined,
    signal: new AbortController().signal,
    daemonStateDir: directory,
    imageStore: () => ({ bytes: () => 30 }),
    listTasks: () => [{ context: { item: taskWith("t", { Mounts }) } }],
  });
  return { meter, call, time };
}

test("adds up volumes, host paths, images, logs and writable layers", async () => {
  expect((await createMeter().meter.read()).contents).toEqual({
    volumes: 120,
    images: 1_230,
    logs: 15,
    layers: 500,
    largest: { kind: "layer", name: "web", bytes: 500 },
  });
});

test("spends at most a twentieth of the time on measurements", async () => {
  const { meter, call, time } = createMeter();
  await Promise.all([meter.read(), meter.read()]);
  time.now += 19_999;
  await meter.read();
  expect(call).toHaveBeenCalledTimes(1);
  time.now += 1;
  await meter.read();
  expect(call).toHaveBeenCalledTimes(2);
});

test("reports the free space if the engine fails to measure", async () => {
  const { meter, call } = createMeter();
  call.mockRejectedValueOnce(new Error("a disk usage operation is already running"));
  expect(await meter.read()).toEqual({ used: expect.any(Number), size: expect.any(Number) });
});
