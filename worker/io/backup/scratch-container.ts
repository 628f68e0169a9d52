import { nanosPerMs } from "../../../base/clock.ts";
import { asId, type TaskId } from "../../../base/id.ts";
import { wait } from "../../../base/io/wait.ts";
import type { StagedVolume } from "../../../model/backup/job.ts";
import { ipcLabel, pidLabel } from "../../../model/labels/container.ts";
import type { Mount } from "../../../model/service/spec.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { stagingLabel } from "../../../model/volume/move-protocol.ts";
import type { ContainerStatus } from "../../container.ts";
import type { Engine } from "../../engine/engine.ts";
import type { ContainerPlan } from "../../engine/plan.ts";
import type { BackupHost, JobContext } from "./context.ts";

const pollMs = 100;
/** A database that has just loaded a dump needs longer than usual to shut down. */
const stopGraceMinMs = 60_000;
const logTimeoutMs = 5_000;

/** The name of a run's scratch container. It is also the task ID under which the container's secrets are stored. */
export function getScratchName(runId: string): TaskId {
  return asId(`skein-scratch-${runId}`);
}

/**
 * Runs the service's process on the staging volumes, and calls `work` once the container is healthy. If `work` succeeds
 * and `keepsData` is set, the container gets the chance to shut down cleanly.
 */
export async function withScratchContainer(
  scratch: {
    readonly runId: string;
    readonly task: TaskItem;
    readonly volumes: readonly StagedVolume[];
    readonly keepsData: boolean;
  },
  context: JobContext,
  work: (containerId: string) => Promise<void>,
): Promise<void> {
  const { runId, task, volumes, keepsData } = scratch;
  const { engine, signal } = context;
  try {
    const plan = await context.prepareContainer(
      { ...task, id: getScratchName(runId), attachments: [], ports: [] },
      signal,
    );
    const id = await engine.create(toScratchPlan(plan, runId, volumes), signal);
    const files = plan.files.map(({ source }) => source);
    if ((await engine.info()).hasSelinux && files.length > 0) await engine.relabel?.(id, files);
    await engine.start(id, signal);
    let status = await inspectRunning(engine, id);
    for (; status.health === "starting"; status = await inspectRunning(engine, id)) await wait(pollMs, signal);
    if (status.health === "unhealthy")
      throw new Error(`the scratch container is unhealthy${await readLog(engine, id)}`);
    await work(id).catch(async (error: unknown) => {
      if (!signal.aborted) await inspectRunning(engine, id); // The container's exit explains the failure better.
      throw error;
    });
    if (keepsData) await stop(status, (task.spec.ContainerSpec.StopGracePeriod ?? 0) / nanosPerMs, context);
  } finally {
    // After a failure here, the install job rejects the volume, and the cleanup of the run removes the container.
    await removeScratchContainer(context, runId).catch(() => undefined);
  }
}

export async function removeScratchContainer({ engine, removeTaskFiles }: BackupHost, runId: string): Promise<void> {
  await engine.remove(getScratchName(runId));
  await removeTaskFiles(getScratchName(runId));
}

/**
 * A scratch container is a second instance of the service, so it must not reach anything that the real instance uses. It
 * has no network, no sockets, and no writable mounts of the host. It also lacks the labels by which Skein, proxies and
 * other tools find tasks.
 */
export function toScratchPlan(plan: ContainerPlan, runId: string, volumes: readonly StagedVolume[]): ContainerPlan {
  const { Mounts = [], Labels = {}, ...container } = plan.spec.ContainerSpec;
  const toScratchMounts = (mount: Mount): readonly Mount[] => {
    const { Type, Source = "", Target, ReadOnly, VolumeOptions } = mount;
    if (Type === "tmpfs") return [mount];
    const staged = Type === "volume" ? volumes.find(({ name }) => name === Source) : undefined;
    if (staged !== undefined) {
      const { DriverConfig: _, ...options } = VolumeOptions ?? {};
      return [{ ...mount, Source: staged.stagingName, VolumeOptions: options }];
    }
    if (Type !== "bind") return [{ Type: "volume", Target }];
    return ReadOnly === true && !/\.(sock|view)$/.test(Source) ? [mount] : [];
  };
  const { [pidLabel]: _pid, [ipcLabel]: _ipc, ...containerOptions } = Labels;
  const { LogDriver: _logDriver, ...spec } = plan.spec;
  return {
    name: getScratchName(runId),
    labels: { [stagingLabel]: runId },
    spec: {
      ...spec,
      ContainerSpec: { ...container, Labels: containerOptions, Mounts: Mounts.flatMap(toScratchMounts) },
    },
    networking: { dns: [], attachments: [] },
    files: plan.files,
  };
}

async function inspectRunning(engine: Engine, id: string): Promise<ContainerStatus> {
  const status = await engine.inspect(id);
  if (status === undefined) throw new Error("the scratch container was removed");
  if (status.state === "running") return status;
  throw new Error(`the scratch container exited with code ${status.exitCode}${await readLog(engine, id)}`);
}

/** A process that ignores its stop signal is killed by the removal, as in a normal stop of the task. */
async function stop(
  { id, stopSignal }: ContainerStatus,
  graceMs: number,
  { engine, clock, signal }: JobContext,
): Promise<void> {
  await engine.signal(id, stopSignal);
  const deadline = clock.monotonic() + Math.max(graceMs, stopGraceMinMs);
  while ((await engine.inspect(id))?.state === "running" && clock.monotonic() < deadline) await wait(pollMs, signal);
}

/** Returns the last lines of the container's log as the end of an error message. */
async function readLog(engine: Engine, id: string): Promise<string> {
  const request = { follow: false, stdout: true, stderr: true, tail: "5", since: "" };
  const lines: Uint8Array[] = [];
  try {
    for await (const line of engine.logs(id, request, AbortSignal.timeout(logTimeoutMs))) lines.push(line.text);
  } catch {
    // Some log drivers cannot be read, and the exit code is still useful.
  }
  const text = Buffer.concat(lines).toString().trim().slice(-1_000);
  return text === "" ? "" : `: ${text}`;
}
