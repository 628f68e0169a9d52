import { describe, expect, it } from "vitest";
import type { Network, Node, SecretOrConfig, Service, Task } from "../../model/api/responses.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import type { Mount, ServiceSpec } from "../../model/service/spec.ts";
import { createPlan } from "./plan.ts";
import { getNextScalingStep } from "./progress.ts";
import { applyScalingStep, getScalingSteps } from "./scaling.ts";
import type { Snapshot } from "./snapshot.ts";
import { toServiceRecord, toStoppedSkeinSpec, toStoppedSwarmSpec, translateSpec } from "./specs.ts";

const meta = { Version: { Index: 1 }, CreatedAt: "", UpdatedAt: "" };

function createService(replicas: number, source?: string, rest: Partial<ServiceSpec> = {}): Service {
  const Mounts: readonly Mount[] = source === undefined ? [] : [{ Type: "volume", Source: source, Target: "/data" }];
  const TaskTemplate = { ContainerSpec: { Image: "db", Mounts }, ForceUpdate: 0, Runtime: "container" } as const;
  const Spec = { Name: "db", Labels: {}, TaskTemplate, Mode: { Replicated: { Replicas: replicas } }, ...rest };
  return { ...meta, ID: "s1", Spec, Endpoint: { Spec: {} } };
}

/**
 * Creates tasks from a string with one character per replica slot. A letter names the task's node, and "-" is a slot
 * without a task.
 */
function createTasks(layout: string): readonly Task[] {
  const running = { ServiceID: "s1", DesiredState: "running", Status: { State: "running" } };
  return [...layout].flatMap((NodeID, index) =>
    NodeID === "-" ? [] : ({ ...running, Slot: index + 1, NodeID } as Task),
  );
}

function plan(parts: Partial<Snapshot>, discardsAnonymousVolumes = false) {
  const cluster = { Spec: defaultSwarmSpec, DefaultAddrPool: [], SubnetSize: 24, DataPathPort: 4789 };
  const empty = {
    nodes: [],
    networks: [],
    secrets: [],
    configs: [],
    services: [],
    tasks: [],
    now: 0,
    containers: new Map(),
  };
  return createPlan({ cluster, ...empty, ...parts }, { discardsAnonymousVolumes });
}

describe("createPlan", () => {
  it("reports all problems at once", () => {
    const Spec = { Role: "worker", Availability: "pause" };
    const { problems } = plan({
      nodes: [{ ID: "a", Spec, Description: { Hostname: "w1" }, Status: { State: "ready" } } as Node],
      networks: [{ Name: "lan", Driver: "macvlan" } as Network],
      secrets: [{ Spec: { Name: "key", Templating: { Name: "golang" } } } as SecretOrConfig],
      services: [
        createService(2, "data-{{.Node.ID}}", {
          Labels: { "skein.unknown": "1" },
          EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 1, PublishedPort: 2378, PublishMode: "ingress" }] },
        }),
      ],
      tasks: createTasks("a"),
    });
    const parts = [
      "availability is pause",
      "macvlan",
      "template",
      "skein.unknown",
      "contains an ID",
      "2378/tcp",
      "1 of 2",
    ];
    expect(problems).toEqual(parts.map((part) => expect.stringContaining(part)));
  });

  it("rejects an anonymous volume unless the user accepts its loss", () => {
    const Mounts = [{ Type: "volume", Name: "a".repeat(64), Destination: "/data" }];
    const containers = new Map([["a", [{ Names: [], Labels: { "com.docker.swarm.service.name": "db" }, Mounts }]]]);
    const message = [expect.stringContaining("service db: /data is an anonymous volume")];
    expect(plan({ containers })).toMatchObject({ problems: message, warnings: [] });
    expect(plan({ containers }, true)).toMatchObject({ problems: [], warnings: message });
  });

  it.each([
    ["none", "complete", 1, 1],
    ["none", "failed", 1, 1],
    ["on-failure", "complete", 1, 1],
    ["on-failure", "failed", 1, 0],
    ["any", "complete", 1, 0],
    ["none", "complete", 0, 0],
  ] as const)(
    "warns about a finished task (restart condition: %s, task state: %s, replicas: %i, warnings: %i)",
    (Condition, State, replicas, count) => {
      const { TaskTemplate } = createService(1).Spec;
      const service = createService(replicas, undefined, {
        TaskTemplate: { ...TaskTemplate, RestartPolicy: { Condition } },
      });
      const tasks = [{ ServiceID: "s1", DesiredState: "shutdown", Status: { State } } as Task];
      const { problems, warnings } = plan({ services: [service], tasks });
      expect(problems).toEqual([]);
      expect(warnings.filter((text) => text.includes("does not run again"))).toHaveLength(count);
    },
  );

  describe("with two failed tasks in slot 1, which lived for ten seconds", () => {
    const at = (seconds: number): string => new Date(seconds * 1_000).toISOString();
    const createTask = (start: number, State: string, ForceUpdate = 0) =>
      ({
        ...createTasks("a")[0],
        CreatedAt: at(start),
        Spec: { ForceUpdate },
        Status: { State, Timestamp: at(State === "failed" ? start + 10 : start) },
      }) as Task;
    const failed = [createTask(0, "failed"), createTask(10, "failed")];
    const mount = {
      Names: [],
      Labels: { "com.docker.swarm.service.name": "db" },
      Mounts: [{ Type: "volume", Name: "data", Destination: "/data" }],
    };

    it.each([
      ["has just started", 0, 25, 0],
      ["has outlived them", 0, 40, 1],
      ["belongs to an update", 1, 25, 1],
    ])("counts the running tasks and the used volumes when the next task %s", (_, version, seconds, running) => {
      const tasks = [...failed, createTask(20, "running", version)];
      const containers = new Map([["a", [mount]]]);
      const result = plan({ services: [createService(1, "data")], tasks, containers, now: seconds * 1_000 });
      expect(result).toMatchObject({ problems: [], services: [{ running, slots: { 1: "a" } }] });
      expect(result.volumes.size).toBe(running);
    });

    it.each([
      [1, undefined],
      [2, 1],
    ])(
      "needs both failures to report a crash loop while the next task is starting (failures: %i)",
      (count, failing) => {
        const tasks = [...failed.slice(0, count), createTask(20, "starting")];
        expect(plan({ services: [createService(1, "data")], tasks }).services[0]?.failing).toBe(failing);
      },
    );

    it("keeps the volume copy of slot 1 when another replica runs", () => {
      const tasks = [...failed, ...createTasks("-b")];
      const { volumes } = plan({ services: [createService(2, "data")], tasks, containers: new Map([["b", [mount]]]) });
      expect(volumes.get("data")).toEqual(new Set(["a", "b"]));
    });
  });

  it("rejects an overlay network whose subnet contains a node's address", () => {
    const Status = { State: "ready", Addr: "10.0.1.5" };
    const node = { ID: "a", Spec: { Role: "worker", Availability: "active" }, Description: { Hostname: "w1" }, Status };
    const networks = ["10.0.1.0/24", "10.0.2.0/24"].map((Subnet, index) => ({
      Id: "n",
      Name: `net${index}`,
      Driver: "overlay",
      IPAM: { Config: [{ Subnet }] },
    }));
    expect(plan({ nodes: [node as Node], networks: networks as unknown as Network[] }).problems).toEqual([
      expect.stringContaining("network net0: its subnet contains the address 10.0.1.5 of node w1"),
    ]);
  });

  it("allows a job to be taken over unless the job is running", () => {
    const services = [createService(0, undefined, { Mode: { ReplicatedJob: {} } })];
    expect(plan({ services }).problems).toEqual([]);
    expect(plan({ services, tasks: createTasks("a") }).problems).toEqual([expect.stringContaining("job is running")]);
  });
});

describe("stages", () => {
  it.each([
    [undefined, 2, "a-", "1:a 2:any"],
    [undefined, 5, "abcbc", "4:bc 5:abc"],
    ["data", 1, "b", "1:b"],
    ["data", 3, "aba", "2:a 3:ab"],
    ["data-{{.Task.Slot}}", 2, "bb", "2:b"],
    ["data-{{.Task.Slot}}", 3, "cab", "1:c 2:ca 3:cab"],
    ["data-{{.Task.Slot}}", 3, "aba", undefined],
    ["data-{{.Task.Slot}}", 2, "a-b", undefined],
    ["data", 2, "a-", undefined],
  ])(
    "computes the scaling steps (volume %s, %i replicas, nodes %s, expected steps %s)",
    (source, replicas, layout, expected) => {
      const stages = getScalingSteps(toServiceRecord(createService(replicas, source), createTasks(layout)));
      expect(stages?.map(({ replicas, nodes }) => `${replicas}:${nodes?.join("") ?? "any"}`).join(" ")).toBe(expected);
    },
  );

  it("adds the next replica when the task of a slot that was already failing has failed again", () => {
    const record = { ...toServiceRecord(createService(2, "data"), createTasks("ba")), running: 1, failing: 1 };
    const Spec = applyScalingStep(record.spec, { replicas: 1, nodes: ["b"] }, { nodeIds: [], takesPorts: false });
    const tasks = [{ ...createTasks("b")[0], DesiredState: "shutdown", Status: { State: "failed" } } as Task];
    expect(getNextScalingStep({ record, service: { ...createService(2), Spec }, tasks, completed: [] })).toMatchObject({
      replicas: 2,
    });
  });

  it("adds a replica only after the previous replica has been assigned to a node", () => {
    const record = toServiceRecord(createService(2, "data"), createTasks("ba"));
    const getNext = (Spec: ServiceSpec, tasks: readonly Task[]) =>
      getNextScalingStep({ record, service: { ...createService(2), Spec }, tasks });
    const stage = { replicas: 1, nodes: ["b"] };
    expect(getNext(toStoppedSwarmSpec(record.spec), [])).toEqual(stage);
    const first = applyScalingStep(record.spec, stage, { nodeIds: ["a", "b", "c"], takesPorts: false });
    expect(first.TaskTemplate.Placement?.Constraints).toEqual(["node.id!=a", "node.id!=c"]);
    expect(getNext(first, [])).toBeUndefined();
    expect(getNext(first, createTasks("b"))).toEqual({ replicas: 2, nodes: ["b", "a"] });
    expect(getNext(record.spec, createTasks("b"))).toBeUndefined();
  });
});

describe("specs", () => {
  it("preserves an automatically assigned port, and omits it from the specs of the stopped service", () => {
    const port = { Protocol: "tcp", TargetPort: 80, PublishMode: "ingress" } as const;
    const service = createService(1, undefined, { EndpointSpec: { Ports: [port] } });
    const Ports = [{ ...port, PublishedPort: 30_000 }];
    const { spec } = toServiceRecord({ ...service, Endpoint: { Spec: {}, Ports } }, []);
    expect(
      [spec, toStoppedSwarmSpec(spec), toStoppedSkeinSpec(spec, [30_000])].map(
        ({ EndpointSpec }) => EndpointSpec?.Ports,
      ),
    ).toEqual([Ports, [], []]);
  });

  it("translates the IDs in node constraints and in the deprecated `Networks` field", () => {
    const { Spec } = createService(1, undefined, { Networks: [{ Target: "n1" }] });
    const Placement = { Constraints: ["node.id == a", "node.id!=gone", "node.hostname==a"] };
    const spec = translateSpec({ ...Spec, TaskTemplate: { ...Spec.TaskTemplate, Placement } }, { a: "x", n1: "n2" });
    expect(spec.TaskTemplate).toMatchObject({
      Placement: { Constraints: ["node.id == x", "node.id!=gone", "node.hostname==a"] },
      Networks: [{ Target: "n2" }],
    });
  });
});
