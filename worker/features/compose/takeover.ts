import { EngineError, isEngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { wait } from "../../../base/io/wait.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import {
  type ComposeContainer,
  type ComposeProject,
  listAnonymousMounts,
  listReplacedContainers,
  type TakeoverOperation,
  toDormantPolicy,
} from "../../../model/stack/compose-takeover.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { isTerminal } from "../../../model/task/task.ts";
import { normalizePath } from "../../../model/volume/data-mount.ts";
import { inspectHostPath } from "../../engine/volumes/host-path.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { describeBlockingWriter } from "../../io/volumes/writers.ts";
import { label } from "../../naming.ts";
import { formatVolume, getRequestedVolume, matchesRequest } from "../../volume-options.ts";

type Failures = readonly string[];

const health = { pollMs: 200, timeoutMs: 120_000 } as const;

/** Returns the failures. Throws if the operation must be repeated later, for example because the engine is down. */
export function runOperation(host: FeatureHost, operation: TakeoverOperation): Promise<Failures> {
  const { stack, project } = operation;
  if (operation.kind === "prepare") return prepare(host, stack, project, operation.tasks);
  return operation.kind === "stop" ? stop(host, stack, project) : giveBack(host, stack, project, operation.kind);
}

async function prepare(
  host: FeatureHost,
  stack: string,
  project: ComposeProject,
  tasks: readonly TaskItem[],
): Promise<Failures> {
  for (const { source } of project.containers.flatMap(listAnonymousMounts))
    await host.engine.volumeStore.track(source, { [stackLabel]: stack });
  const failures = await collect(tasks, (task) => checkMounts(host, project, task));
  if (failures.length > 0) return failures;
  return await collect(tasks, (task) =>
    attempt(host, `pull the image of ${task.serviceName}`, () => host.pullImage(task, host.signal)),
  );
}

/** Finds the mounts with which the task would not start, such as paths with $PWD in a deploy from another computer. */
async function checkMounts({ engine }: FeatureHost, project: ComposeProject, task: TaskItem): Promise<Failures> {
  const { serviceName: Name, serviceLabels: Labels, spec } = task;
  const container = listReplacedContainers(project, { Name, Labels }).find(({ isRunning }) => isRunning);
  if (container === undefined) return [];
  const projectIds = project.containers.map(({ id }) => id);
  const writer = await describeBlockingWriter(engine, task, container.id, projectIds);
  const failures = writer === undefined ? [] : [writer];
  for (const mount of spec.ContainerSpec.Mounts ?? []) {
    const { Type, Source = "", Target = "", BindOptions } = mount;
    if (Source.includes("{{")) continue;
    const current = container.mounts.find(({ target }) => target === normalizePath(Target))?.source;
    const isNewPath = Type === "bind" && BindOptions?.CreateMountpoint !== true && current !== normalizePath(Source);
    if (isNewPath && (await inspectHostPath(Source)) === "missing") {
      const fix = current === undefined ? "create it" : `mount ${current}, as container ${container.name} does`;
      failures.push(`service ${Name} mounts ${Source}, which does not exist on the project's node: ${fix}`);
    }
    const requested = getRequestedVolume(mount);
    const found = requested && current === Source ? await engine.volume(Source) : undefined;
    if (requested !== undefined && found !== undefined && !matchesRequest(found, requested))
      failures.push(
        `volume ${Source} has ${formatVolume(found)}, but service ${Name} requests ${formatVolume(requested)}: put the volume's options into the file`,
      );
  }
  return failures;
}

async function stop(host: FeatureHost, stack: string, project: ComposeProject): Promise<Failures> {
  const { compose } = host.engine;
  const current = await listContainers(host, project);
  const added = current.filter(({ id }) => !project.containers.some((known) => known.id === id));
  if (added.length > 0)
    return added.map(({ name }) => `Docker Compose has created container ${name} during the deploy`);
  const containers = project.containers.filter(({ id }) => current.some((other) => other.id === id));
  // The engine starts a stopped container at the next boot if its policy is `always` or `on-failure`. The new policy
  // must also suit a user who uninstalls Skein, and returns to Compose without removing the stack.
  const failures = await collect(containers, (container) =>
    attempt(host, `change the restart policy of container ${container.name}`, () =>
      compose.setRestartPolicy(container.id, container.isRunning ? toDormantPolicy(container) : "no"),
    ),
  );
  if (failures.length > 0) return failures;
  return await runInOrder(
    containers,
    (container, other) => other.dependsOn.some(({ service }) => service === container.service),
    ({ id, name, mounts }) =>
      attempt(host, `stop container ${name}`, async () => {
        await compose.stop(id, host.signal);
        // A cron job or a systemd unit may still run `docker compose up`, which would start a second writer.
        if (mounts.some(({ isWritable }) => isWritable)) await compose.blockStart(id, stack);
      }),
  );
}

/** Returns the containers and their anonymous volumes to Compose. Only an undo starts the containers. */
async function giveBack(
  host: FeatureHost,
  stack: string,
  project: ComposeProject,
  kind: "undo" | "release",
): Promise<Failures> {
  const { engine } = host;
  if (kind === "undo") await requireStoppedTasks(host, stack);
  const current = await listContainers(host, project);
  const exists = (container: ComposeContainer): boolean => current.some(({ id }) => id === container.id);
  const remaining = project.containers.filter(exists);
  // Skein would otherwise delete these volumes after seven days.
  for (const { source } of project.containers.flatMap(listAnonymousMounts)) await engine.volumeStore.untrack(source);
  // This includes the containers that Compose has recreated since the takeover.
  const blocked = await collect(current, ({ id, name }) =>
    attempt(host, `unblock container ${name}`, () => engine.compose.allowStart(id)),
  );
  const unrestored = await collect(remaining, (container) =>
    attempt(host, `restore the restart policy of container ${container.name}`, () =>
      engine.compose.setRestartPolicy(
        container.id,
        kind === "undo" ? container.restartPolicy : toDormantPolicy(container),
      ),
    ),
  );
  const failures = [...blocked, ...unrestored];
  if (kind === "release") return failures;
  const stopped = project.containers.filter(({ isRunning }) => isRunning);
  const isReplaced = ({ name }: ComposeContainer): boolean => current.some((other) => other.name === name);
  return [
    ...failures,
    ...stopped.filter((each) => !isReplaced(each)).map(({ name }) => `container ${name} no longer exists`),
    ...(await start(host, stopped.filter(exists))),
  ];
}

function start(host: FeatureHost, containers: readonly ComposeContainer[]): Promise<Failures> {
  const needsHealth = ({ service }: ComposeContainer): boolean =>
    containers.some(({ dependsOn }) => dependsOn.some((each) => each.service === service && each.needsHealth));
  return runInOrder(
    containers,
    (container, other) => container.dependsOn.some(({ service }) => service === other.service),
    (container) =>
      attempt(host, `start container ${container.name}`, async () => {
        await host.engine.compose.start(container.id, host.signal);
        if (needsHealth(container)) await awaitHealthCheck(host, container.id);
      }),
  );
}

/** The dependent containers start even if the check fails, because they were running before. */
async function awaitHealthCheck({ engine, clock, signal }: FeatureHost, id: string): Promise<void> {
  const deadline = clock.monotonic() + health.timeoutMs;
  while (clock.monotonic() < deadline) {
    const status = await engine.inspect(id);
    if (status?.state !== "running" || status.health !== "starting") return;
    await wait(health.pollMs, signal);
  }
}

/** The leader's view is not enough: after a reboot or a restore of the cluster state, it may not know a container. */
async function requireStoppedTasks(host: FeatureHost, stack: string): Promise<void> {
  const mayStart = [...host.listTasks()].some(
    ({ context: { item, report, isUnassigned } }) =>
      item?.serviceLabels[stackLabel] === stack && !isUnassigned && !(report && isTerminal({ status: report })),
  );
  const isRunning = (await host.engine.listRunning()).some(
    ({ labels }) => label.managed in labels && label.taskId in labels && labels[stackLabel] === stack,
  );
  if (mayStart || isRunning) throw new EngineError("away", `a task of stack ${stack} has not stopped yet`);
}

async function listContainers({ engine }: FeatureHost, project: ComposeProject): Promise<readonly ComposeContainer[]> {
  return (await engine.compose.listProjects()).find(({ name }) => name === project.name)?.containers ?? [];
}

/** Runs `work` for each container after the containers that it waits for. A cycle is broken where it closes. */
function runInOrder(
  containers: readonly ComposeContainer[],
  waitsFor: (container: ComposeContainer, other: ComposeContainer) => boolean,
  work: (container: ComposeContainer) => Promise<Failures>,
): Promise<Failures> {
  const runs = new Map<ComposeContainer, Promise<Failures>>();
  const run = (container: ComposeContainer, path: readonly ComposeContainer[]): Promise<Failures> => {
    const next = [...path, container];
    const listEarlier = (): readonly Promise<Failures>[] =>
      containers
        .filter((other) => !next.includes(other) && waitsFor(container, other))
        .map((other) => run(other, next));
    const result = runs.get(container) ?? Promise.all(listEarlier()).then(() => work(container));
    runs.set(container, result);
    return result;
  };
  return collect(containers, (container) => run(container, []));
}

/** Waits for all items even if one throws, so that no call is still in progress when the next operation begins. */
async function collect<Item>(items: readonly Item[], work: (item: Item) => Promise<Failures>): Promise<Failures> {
  const runs = items.map(work);
  await Promise.allSettled(runs);
  return (await Promise.all(runs)).flat();
}

async function attempt(host: FeatureHost, action: string, work: () => Promise<void>): Promise<Failures> {
  try {
    await work();
    return [];
  } catch (error) {
    if (isEngineError(error, "away") || host.signal.aborted) throw error;
    return [`failed to ${action}: ${getErrorMessage(error)}`];
  }
}
