import type { ContainerSpec } from "../../model/service/spec.ts";
import { asId } from "../../model/shared/id.ts";
import type { TaskItem } from "../../model/task/assignment.ts";
import type { ContainerStatus } from "../container.ts";

/** Returns a sample task. Tests pass only the fields that matter to them. */
export function sampleTask(id: string, overrides: Partial<TaskItem> = {}): TaskItem {
  return {
    kind: "task",
    id: asId(id),
    serviceId: asId("service1"),
    serviceName: "web",
    serviceLabels: {},
    slot: 1,
    spec: { ContainerSpec: { Image: "busybox:latest" }, ForceUpdate: 0, Runtime: "container" },
    desiredState: "running",
    attachments: [],
    gatewayAddress: "10.200.1.2",
    ports: [],
    ...overrides,
  };
}

/** Returns a sample task with these fields in its container spec. */
export function taskWith(id: string, container: Partial<ContainerSpec>, slot = 1): TaskItem {
  const spec = {
    ContainerSpec: { Image: "busybox:latest", ...container },
    ForceUpdate: 0,
    Runtime: "container",
  } as const;
  return sampleTask(id, { slot, spec });
}

/** Returns a sample container. Tests pass only the fields that matter to them. */
export function sampleContainer(overrides: Partial<ContainerStatus> = {}): ContainerStatus {
  return {
    id: "c1",
    name: "web.1.t1",
    labels: {},
    state: "running",
    pid: 42,
    exitCode: 0,
    error: "",
    outOfMemory: false,
    health: "none",
    stopSignal: "SIGTERM",
    tty: false,
    ...overrides,
  };
}
