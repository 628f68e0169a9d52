import { nanosPerMs } from "../../../base/clock.ts";
import { wait } from "../../../base/io/wait.ts";
import type { StagedVolume } from "../../../model/backup/job.ts";
import { ipcLabel, pidLabel } from "../../../model/labels/container.ts";
import { secretEnvLabel } from "../../../model/service/secret-env.ts";
import type { Mount } from "../../../model/service/spec.ts";
import { asId, type TaskId } from "../../../model/shared/id.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { isHostPath, normalizePath } from "../../../model/volume/data-mount.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import { isListening } from "../../awaited-ports.ts";
import type { ContainerStatus } from "../../container.ts";
import type { Engine } from "../../engine/engine.ts";
import type { ContainerPlan } from "../../engine/plan.ts";
import type { BackupHost, JobContext } from "./context.ts";
import { readSockets } from "./server-ports.ts";

const pollMs = 100;
/** The minimum stop grace period. A database that has just loaded a dump needs longer than usual to shut down. */
const minStopGraceMs = 60_000;
/** A server may need the network before it listens. The commands then start anyway, and report their own errors. */
const maxListenWaitMs = 5 * 60_000;
const logTimeoutMs = 5_000;

/**
 * Returns the name of the temporary (scratch) container for a restore. The name also serves as the container's task ID,
 * and the container's secrets are stored under that ID.
 */
export function getScratchName(runId: string): TaskId {
  return asId(`skein-scratch-${runId}`);
}

interface ScratchContainer {
  /** Starts the container, and calls `commands` once the container is healthy. */
  run(commands: (containerId: string) => Promise<void>): Promise<void>;
  /** Stops the container gracefully, so that the application saves its data. */
  stop(): Promise<void>;
}

/** Creates a temporary container for the service, with the staging volumes mounted, and removes it after `work`. */
export async function withScratchContainer(
  scratch: {
    readonly runId: string;
    readonly task: TaskItem;
    readonly volumes: readonly StagedVolume[];
    /** Without a health check, the container is ready when one of these ports is open. */
    readonly ports: readonly number[];
  },
  context: JobContext,
  work: (container: ScratchContainer) => Promise<void>,
): Promise<void> {
  const { runId, task, volumes, ports } = scratch;
  const { engine, signal } = context;
  try {
    const plan = await context.prepareContainer(
      { ...task, id: getScratchName(runId), attachments: [], ports: [] },
      signal,
    );
    const id = await engine.create(toScratchPlan(plan, runId, volumes), signal);
    const files = plan.files.map(({ source }) => source);
    if ((await engine.info()).hasSelinux && files.length > 0) await engine.relabel?.(id, files);
    const graceMs = (task.spec.ContainerSpec.StopGracePeriod ?? 0) / nanosPerMs;
    await work({
      run: async (commands) => {
        await start(id, ports, context);
        await commands(id).catch(async (error: unknown) => {
          if (!signal.aborted) await inspectRunningContainer(engine, id); // If the container has exited, report its exit instead of the original error.
          throw error;
        });
      },
      stop: () => stop(id, graceMs, context),
    });
  } finally {
    // Ignore a failed removal, because the cleanup of the restore removes the container later. The data is safe in the
    // meantime: the staging volumes cannot replace the service's volumes until the container has stopped.
    await removeScratchContainer(context, runId).catch(() => undefined);
  }
}

export async function removeScratchContainer({ engine, removeTaskFiles }: BackupHost, runId: string): Promise<void> {
  await engine.remove(getScratchName(runId));
  await removeTaskFiles(getScratchName(runId));
}

/**
 * Converts a task's container settings into settings for a temporary (scratch) container. This container is a second
 * instance of the service, so it must be isolated from everything that the real instance uses. It has no network, no
 * sockets and no writable host mounts. It also has none of the labels by which Skein, proxies and other tools find
 * tasks.
 */
export function toScratchPlan(plan: ContainerPlan, runId: string, volumes: readonly StagedVolume[]): ContainerPlan {
  const { Mounts = [], Labels = {}, ...container } = plan.spec.ContainerSpec;
  const toScratchMounts = (mount: Mount): readonly Mount[] => {
    const { Type, Source = "", Target, ReadOnly, VolumeOptions } = mount;
    if (Type === "tmpfs") return [mount];
    const staged = volumes.find(({ name }) => name === (Type === "bind" ? normalizePath(Source) : Source));
    if (staged !== undefined && Type === "bind")
      return [{ Type: "volume", Source: staged.stagingName, Target, ...(ReadOnly && { ReadOnly }) }];
    if (staged !== undefined) {
      const { DriverConfig: _, ...options } = VolumeOptions ?? {};
      return [{ ...mount, Source: staged.stagingName, VolumeOptions: options }];
    }
    if (Type !== "bind") return [{ Type: "volume", Target }];
    return ReadOnly === true && !/\.(sock|view)$/.test(Source) ? [mount] : [];
  };
  // The spec does not name an anonymous volume, and may not even have a mount for it.
  const anonymous = volumes.flatMap(({ name, path: Target, stagingName }): readonly Mount[] => {
    const isInSpec = isHostPath(name) || Mounts.some(({ Source }) => Source === name);
    return isInSpec || Target === undefined ? [] : [{ Type: "volume", Source: stagingName, Target }];
  });
  const others = Mounts.filter(({ Target = "" }) => anonymous.every((mount) => mount.Target !== normalizePath(Target)));
  const { [pidLabel]: _pid, [ipcLabel]: _ipc, ...containerOptions } = Labels;
  const secretEnvNames = plan.labels[secretEnvLabel];
  const { LogDriver: _logDriver, ...spec } = plan.spec;
  return {
    name: getScratchName(runId),
    // The API hides the values of the environment variables that this label names.
    labels: { [stagingLabel]: runId, ...(secretEnvNames !== undefined && { [secretEnvLabel]: secretEnvNames }) },
    spec: {
      ...spec,
      ContainerSpec: {
        ...container,
        Labels: containerOptions,
        Mounts: [...others.flatMap(toScratchMounts), ...anonymous],
      },
    },
    networking: { dns: [], attachments: [] },
    files: plan.files,
  };
}

async function inspectRunningContainer(engine: Engine, id: string): Promise<ContainerStatus> {
  const status = await engine.inspect(id);
  if (status === undefined) throw new Error("the scratch container was removed");
  if (status.state === "running") return status;
  throw new Error(`the scratch container exited with code ${status.exitCode}${await readLog(engine, id)}`);
}

async function start(id: string, ports: readonly number[], { engine, clock, signal }: JobContext): Promise<void> {
  await engine.start(id, signal);
  let status = await inspectRunningContainer(engine, id);
  for (; status.health === "starting"; status = await inspectRunningContainer(engine, id)) await wait(pollMs, signal);
  if (status.health === "unhealthy") throw new Error(`the scratch container is unhealthy${await readLog(engine, id)}`);
  if (status.health !== "none" || ports.length === 0) return;
  const deadline = clock.monotonic() + maxListenWaitMs;
  while (clock.monotonic() < deadline && !isListening({ ports, all: false }, await readSockets(status.pid))) {
    await wait(pollMs, signal);
    status = await inspectRunningContainer(engine, id);
  }
}

/** Sends the stop signal, and kills the process if it is still running after the grace period. */
async function stop(id: string, graceMs: number, { engine, clock, signal }: JobContext): Promise<void> {
  const status = await engine.inspect(id);
  if (status?.state !== "running") return;
  await engine.signal(id, status.stopSignal);
  const deadline = clock.monotonic() + Math.max(graceMs, minStopGraceMs);
  while ((await engine.inspect(id))?.state === "running") {
    if (clock.monotonic() >= deadline) await engine.signal(id, "SIGKILL");
    await wait(pollMs, signal);
  }
}

/** Returns the last lines of the container's log, formatted as a suffix for an error message. */
async function readLog(engine: Engine, id: string): Promise<string> {
  const request = { follow: false, stdout: true, stderr: true, tail: "5", since: "" };
  const lines: Uint8Array[] = [];
  try {
    for await (const batch of engine.logs(id, request, AbortSignal.timeout(logTimeoutMs)))
      lines.push(...batch.map(({ text }) => text));
  } catch {
    // Some log drivers do not support reading. The error message then contains only the exit code.
  }
  const text = Buffer.concat(lines).toString().trim().slice(-1_000);
  return text === "" ? "" : `: ${text}`;
}
