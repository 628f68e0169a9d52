import { expect, test } from "vitest";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { composeLabel } from "../../../model/labels/compose.ts";
import type { FeatureHost } from "../../io/feature.ts";
import { ComposeWriterWatcher } from "./writer-watcher.ts";

const defaults = {
  service: "db",
  oneOff: "False",
  volume: "shop_data",
  isWritable: true,
  isExclusive: true,
  taskState: "running",
  desiredState: "running",
  hasAction: false,
  /** False if the container has started before the subscription. */
  hasEvent: true,
  takenOver: "",
};

/** Starts a container of Compose next to a task of `store_db`, and returns the calls that change the container. */
async function startContainer(options: Partial<typeof defaults>): Promise<readonly string[]> {
  const { service, oneOff, volume, isWritable, isExclusive, taskState, desiredState } = { ...defaults, ...options };
  const { hasAction, hasEvent, takenOver } = { ...defaults, ...options };
  const calls: string[] = [];
  const own = { type: "volume", volume: "shop_data", source: "/absent", target: "/data", isWritable: true };
  const labels = { [composeLabel.project]: "shop", [composeLabel.service]: service, [composeLabel.oneOff]: oneOff };
  const item = {
    ...{ serviceName: "store_db", serviceLabels: { [stackLabel]: "store" }, desiredState, data: { isExclusive } },
    ...(takenOver !== "" && { composeProject: takenOver }),
    spec: { ContainerSpec: { Mounts: [{ Type: "volume", Source: "shop_data", Target: "/data" }] } },
  };
  const engine = {
    events: async () => (hasEvent ? [{ containerId: "compose", action: "start", labels }] : []),
    listRunning: async () => [{ id: "compose", labels }],
    inspect: async (id: string) => ({ mounts: [id === "task" ? own : { ...own, volume, isWritable }] }),
    signal: async (id: string, signal: string) => calls.push(`${signal} ${id}`),
    compose: {
      listProjects: async () => [
        { name: "shop", containers: [{ id: "compose", name: "shop-db-1", restartPolicy: "always" }] },
      ],
      blockStart: async (id: string, stack: string) => calls.push(`${stack} blocks ${id}`),
      setRestartPolicy: async (id: string, policy: string) => calls.push(`${policy} ${id}`),
    },
  };
  const host = {
    engine,
    signal: new AbortController().signal,
    log: (_: string, message: string) => calls.push(message),
    listTasks: () => [
      {
        context: { item, container: { id: "task", state: taskState } },
        abortController: hasAction ? new AbortController() : undefined,
      },
    ],
  };
  const watcher = new ComposeWriterWatcher(host as unknown as FeatureHost); // The watcher uses only these members.
  watcher.ensureWatching();
  watcher.scan();
  await watcher.idle();
  return calls;
}

test.each([
  ["the task is running", {}],
  ["the task's container is created", { taskState: "created" }],
  ["the task is starting again after a reboot", { taskState: "exited", hasAction: true }],
  ["its start was missed, and the stack has taken over its project", { hasEvent: false, takenOver: "shop" }],
])("kills a second writer if %s", async (_, options) => {
  expect(await startContainer(options)).toEqual([
    "SIGKILL compose",
    expect.stringContaining("killed a container of Docker Compose"),
    "unless-stopped compose",
    ...("takenOver" in options ? ["store blocks compose"] : []),
  ]);
});

test.each([
  ["it belongs to another service", { service: "backup" }],
  ["docker compose run has started it", { oneOff: "True" }],
  ["it has another volume", { volume: "staging_data" }],
  ["it only reads the data", { isWritable: false }],
  ["the service shares its data", { isExclusive: false }],
  ["the task has exited", { taskState: "exited" }],
  ["it was running before, and no stack has taken it over", { hasEvent: false }],
  ["it was running before, and the stack has taken over another project", { hasEvent: false, takenOver: "store" }],
  ["it was running before the task's start", { hasEvent: false, takenOver: "shop", taskState: "created" }],
  ["the task is not meant to start yet", { taskState: "created", desiredState: "ready" }],
])("leaves a container running if %s", async (_, options) => {
  expect(await startContainer(options)).toEqual([]);
});
