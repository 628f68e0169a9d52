import { diskUsageQuery } from "../../../model/parse/disk-usage.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { MemoryMonitor } from "../../io/host/memory-monitor.ts";
import { DiskMeter } from "./disk-meter.ts";
import { UsageRecorder } from "./recorder.ts";
import { listRunningTasks } from "./sampler.ts";

export function createMonitoringFeature(host: FeatureHost): WorkerFeature {
  const { engine, stateDir, clock, log, signal, imageStore } = host;
  const recorder = new UsageRecorder({
    stateDir,
    clock,
    log,
    signal,
    imageStore,
    kernel: { proc: host.processes, sys: "/sys" },
    running: () => listRunningTasks(host.listTasks()),
    engineDirectory: async () => (await engine.info()).directory,
  });
  const memory = new MemoryMonitor(host.processes);
  const disk = new DiskMeter(host);
  let recording: Promise<void> | undefined;
  return {
    topics: { ...recorder.topics, ...diskUsageQuery.handle(() => disk.read()) },
    describe: (description) => ({ ...description, ...recorder.descriptionFields, ...memory.check() }),
    onSynced() {
      recording ??= recorder.run().catch(host.onFatal);
    },
    stop: async () => await recording,
  };
}
