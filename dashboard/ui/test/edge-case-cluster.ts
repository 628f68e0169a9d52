import { sample } from "../../../manager/api/test/fake-manager.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { put } from "./memory-cluster.ts";

const { at } = sample;
const minute = 60_000;
const longName = "customer-notifications-with-a-name-that-somebody-has-generated-from-a-branch";
const trace = [
  "task: non-zero exit (1): Traceback (most recent call last):",
  '  File "/srv/app/main.py", line 214, in connect',
  "    raise ConnectionError(f'no answer from {address} after {tries} tries')",
  "ConnectionError: no answer from postgresql://shop:5432/orders?application_name=checkout&connect_timeout=30 after 12 tries",
].join("\n");

function service(id: string, stack: string, name: string, more: Partial<ServiceSpec> = {}, image = "nginx:1.27") {
  const spec = sample.spec(stack === "" ? name : `${stack}_${name}`, {
    Labels: stack === "" ? {} : { "com.docker.stack.namespace": stack },
    ...more,
  });
  const TaskTemplate = { ...spec.TaskTemplate, ContainerSpec: { Image: image } };
  return sample.service(id, { ...spec, TaskTemplate });
}

/**
 * A cluster that is hard to display: long names, multi-line errors, many stacks, and nodes and services in every state.
 */
export function edgeCaseCluster(): Change[] {
  const nodes = [
    sample.node("n1", "m1", {
      manager: { raftId: 1 } as never,
      spec: { Labels: {}, Role: "manager", Availability: "active" },
    }),
    sample.node("n2", "ip-10-181-204-117.eu-central-1.compute.internal.example.com"),
    sample.node("n3", "w3", {
      status: {
        state: "down",
        message: "heartbeat failure: no message for 15 s",
        address: "10.0.0.3",
        downSince: at - 7 * minute,
      },
    }),
    sample.node("n4", "w4", {
      spec: {
        Labels: { zone: "a", rack: "r12", "com.example.owner": "platform-team@example.com" },
        Role: "worker",
        Availability: "drain",
      },
    }),
  ];
  const image = `registry.example.com:5000/platform/team-notifications/${longName}:2026.01.02-build.18244-g7d1f2ab`;
  const long = service(
    "long",
    "notifications-production-eu-central-1",
    longName,
    { Mode: { Replicated: { Replicas: 60 } } },
    image,
  );
  const failing = service("failing", "shop", "checkout", { Mode: { Replicated: { Replicas: 3 } } });
  const waiting = service("waiting", "shop", "search", { Mode: { Replicated: { Replicas: 2 } } });
  const paused = {
    ...service("paused", "shop", "web", { Mode: { Replicated: { Replicas: 4 } } }),
    endpoint: {
      virtualIps: [],
      ports: [80, 443, 8080, 9090].map(
        (port) => ({ Protocol: "tcp", TargetPort: port, PublishedPort: port, PublishMode: "ingress" }) as const,
      ),
    },
    updateStatus: {
      state: "paused",
      startedAt: at - 3 * minute,
      message: "update paused due to failure or early termination of task abcdefghijklmnopqrstuvwxy",
      failure: { cause: "task: non-zero exit (1)" },
    } as const,
  };
  const single = service("single", "", "registry", { Mode: { Replicated: { Replicas: 1 } } }, "registry:2");
  const many = Array.from({ length: 14 }, (_, owner) =>
    service(`many${owner}`, `team-${owner}`, "api", { Mode: { Replicated: { Replicas: 1 } } }),
  );
  const run = (owner: typeof long, count: number, first = 1) =>
    Array.from({ length: count }, (_, slot) =>
      sample.task(`${owner.id}t${slot + first}`, owner, { slot: slot + first, nodeId: asId(slot % 2 ? "n1" : "n2") }),
    );
  const status = {
    state: "pending",
    timestamp: at - 9 * minute,
    message: "",
    error: "no suitable node (scheduling constraints not satisfied on 3 nodes; 1 node not available for new tasks)",
  } as const;
  return [
    ...nodes.map((row) => put("node", row)),
    ...[long, failing, waiting, paused, single, ...many].map((row) => put("service", row)),
    ...[
      ...run(long, 60),
      ...run(paused, 4),
      ...run(single, 1),
      ...many.flatMap((owner) => run(owner, 1)),
      ...run(failing, 1),
    ].map((row) => put("task", row)),
    ...[2, 3].map((slot) =>
      put(
        "task",
        sample.task(`failing${slot}`, failing, {
          slot,
          nodeId: asId("n2"),
          status: { state: "starting", timestamp: at - minute, message: "", error: trace },
        }),
      ),
    ),
    put(
      "task",
      sample.task("failedbefore", failing, {
        slot: 2,
        nodeId: asId("n2"),
        desiredState: "shutdown",
        status: { state: "failed", timestamp: at - 2 * minute, message: "", error: trace },
      }),
    ),
    ...[1, 2].map((slot) =>
      put("task", sample.task(`waiting${slot}`, waiting, { slot, nodeId: undefined as never, status })),
    ),
    put(
      "network",
      sample.network("net1", "shop_default", { spec: { Labels: { "com.docker.stack.namespace": "shop" } } }),
    ),
    put("secret", {
      ...sample.secret("sec1", "shop_database-password"),
      spec: { Name: "shop_database-password", Labels: { "com.docker.stack.namespace": "shop" }, Data: "" },
    }),
  ];
}
