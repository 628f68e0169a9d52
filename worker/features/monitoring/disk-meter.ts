import { join } from "node:path";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { measureFiles } from "../../../base/io/measure-files.ts";
import type { DiskContents, DiskItem, DiskUsage } from "../../../model/usage/disk.ts";
import { isWithin, listSpecMounts } from "../../../model/volume/data-mount.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { getDiskSpace } from "../../io/host/disk-space.ts";

type MeterHost = Pick<
  FeatureHost,
  "engine" | "clock" | "log" | "signal" | "daemonStateDir" | "imageStore" | "listTasks"
>;

/** A reply waits this long for a new measurement. The measurement then continues for a later request. */
const replyWaitMs = 5_000;
/** A measurement reads every directory, so its result is reused for this many times its duration. */
const reuseFactor = 20;

interface Measurement {
  readonly result: Promise<DiskContents | undefined>;
  readonly replyDeadline: AbortSignal;
  /** On the monotonic clock. Infinite while the measurement is running. */
  expiresAt: number;
}

/** Measures the disk usage for `skein top`, and only on request. */
export class DiskMeter {
  readonly #host: MeterHost;
  #latest: Measurement | undefined;

  constructor(host: MeterHost) {
    this.#host = host;
  }

  async read(): Promise<DiskUsage> {
    const { engine, daemonStateDir, clock } = this.#host;
    const { directory, rootDirectory = directory } = await engine.info();
    // skeind may run in a container that has no access to the engine's directories.
    const others = await Promise.all([directory, rootDirectory].map((each) => getDiskSpace(each).catch(() => [])));
    const { used, size } = others
      .flat()
      .reduce((a, b) => (b.used / b.size > a.used / a.size ? b : a), await getDiskSpace(daemonStateDir));
    if (this.#latest === undefined || this.#latest.expiresAt <= clock.monotonic()) this.#latest = this.#start();
    const { result, replyDeadline, expiresAt } = this.#latest;
    const contents = await (Number.isFinite(expiresAt)
      ? result
      : abortable(result, replyDeadline).catch(() => undefined));
    return { used, size, ...(contents && { contents }) };
  }

  #start(): Measurement {
    const { clock, log } = this.#host;
    const startedAt = clock.monotonic();
    const result = this.#measure()
      .catch((error: unknown) => void log("warn", "failed to measure disk usage", { reason: getErrorMessage(error) }))
      .finally(() => {
        measurement.expiresAt = clock.monotonic() + reuseFactor * (clock.monotonic() - startedAt);
      });
    const measurement: Measurement = { result, replyDeadline: AbortSignal.timeout(replyWaitMs), expiresAt: Infinity };
    return measurement;
  }

  async #measure(): Promise<DiskContents | undefined> {
    const { engine, signal, daemonStateDir, imageStore } = this.#host;
    const found = await engine.measureDisk?.(signal);
    if (found === undefined) return undefined;
    const items = [...found.items];
    for (const name of this.#listHostPaths())
      items.push({ kind: "volume", name, bytes: (await engine.volumeStore.measure(name, signal)) ?? 0 });
    const sum = (kind: DiskItem["kind"]): number =>
      items.reduce((total, each) => total + (each.kind === kind ? each.bytes : 0), 0);
    const [largest] = items.filter(({ bytes }) => bytes > 0).sort((left, right) => right.bytes - left.bytes);
    return {
      volumes: sum("volume"),
      images: found.imageBytes + (imageStore()?.bytes() ?? 0),
      logs: sum("log") + (await measureFiles(join(daemonStateDir, "task-logs"))),
      layers: sum("layer"),
      ...(largest && { largest }),
    };
  }

  /** Omits a path inside another path, which includes its files. */
  #listHostPaths(): readonly string[] {
    const mounts = [...this.#host.listTasks()].flatMap(({ context: { item } }) =>
      item === undefined ? [] : listSpecMounts(item.spec, item.serviceLabels),
    );
    const paths = [...new Set(mounts.flatMap(({ kind, name }) => (kind === "host-path" ? [name] : [])))];
    return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
  }
}
