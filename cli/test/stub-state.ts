import type { RolloutStatus } from "../../model/api/rollout-responses.ts";
import { created, info, nodeExplanations, nodes, outage, swarm } from "./stub-fixtures.ts";

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };
export type Row = { readonly [key: string]: Json };

interface StubRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: Json | undefined;
}

interface StubResponse {
  readonly status: number;
  readonly json?: Json;
  readonly bytes?: Buffer;
}

export interface StubState {
  respond(request: StubRequest): StubResponse;
  /** Overrides the GET /tasks response. By default, every desired task is running. */
  tasks: ((services: readonly Row[]) => readonly Row[]) | undefined;
  /** The UpdateStatus of every service. */
  updateStatus: Json | undefined;
  /** Overrides fields of the `RolloutStatus`, in which all replicas run by default. */
  rollout: (() => Partial<RolloutStatus>) | undefined;
  /** The value of `updateStatus` after the next update. */
  statusAfterUpdate: Json | undefined;
  /** The line that every service's tasks write to stdout. */
  logLine: string;
  /** The status of every service's last rebalance. */
  rebalance: Json;
  /** The error response for requests that match the pattern. Status 0 closes the connection. */
  errorResponse: { readonly pattern: RegExp; readonly status: number; readonly message: string } | undefined;
  /** The swarm state of the local node. */
  localNodeState: string;
  autolock: boolean;
  readonly services: Map<string, Row>;
  /** Secrets and configs by name. */
  readonly stored: Readonly<Record<"secret" | "config", Map<string, Row>>>;
  /** Networks by name. */
  readonly networks: Map<string, Row>;
}

/** Creates a minimal in-memory model of a manager's state. */
export function createStubState(): StubState {
  const services = new Map<string, Row>();
  const stored = { secret: new Map<string, Row>(), config: new Map<string, Row>() };
  const networks = new Map<string, Row>();
  networks.set("front", { Id: "netfront", Name: "front", Driver: "overlay", Scope: "swarm", Labels: {} });
  networks.set("back", { Id: "netback", Name: "back", Driver: "overlay", Scope: "swarm", Labels: {} });
  networks.set("bridge", { Id: "netbridge", Name: "bridge", Driver: "bridge", Scope: "local", Labels: {} });
  for (const kind of ["secret", "config"] as const) {
    stored[kind].set("key", storedRow(`${kind}1`, { Name: "key", Labels: {} }));
  }
  const state: StubState = {
    respond: () => notFound("page"),
    tasks: undefined,
    updateStatus: undefined,
    rollout: undefined,
    statusAfterUpdate: undefined,
    errorResponse: undefined,
    logLine: "hello, world",
    localNodeState: "active",
    autolock: false,
    rebalance: { State: "completed", Message: "moved 1 task" },
    services,
    stored,
    networks,
  };
  const rows = { services, networks, ...stored, state };
  state.respond = (request) => handleRequest(request, rows);
  return state;
}

interface Rows {
  readonly services: Map<string, Row>;
  readonly networks: Map<string, Row>;
  readonly secret: Map<string, Row>;
  readonly config: Map<string, Row>;
  readonly state: StubState;
}

function swarmRow({ autolock }: StubState): Row {
  // The cast is safe, because the fixture is an object.
  return { ...swarm, Spec: { ...(swarm["Spec"] as Row), EncryptionConfig: { AutoLockManagers: autolock } } };
}

function handleRequest(request: StubRequest, rows: Rows): StubResponse {
  const { errorResponse } = rows.state;
  if (errorResponse?.pattern.test(`${request.method} ${request.path}`) === true) {
    return { status: errorResponse.status, json: { message: errorResponse.message } };
  }
  const [, noun = "", name, verb] = request.path.split("/");
  switch (noun) {
    case "_ping":
      return ok("OK");
    case "version":
      return ok({ Version: "0.1.0", ApiVersion: "1.50", MinAPIVersion: "1.24", Os: "linux", Arch: "amd64" });
    case "info":
      // The cast is safe, because the fixture is an object.
      return ok({ ...info, Swarm: { ...(info["Swarm"] as Row), LocalNodeState: rows.state.localNodeState } });
    case "swarm":
      if (name === "unlockkey") return ok({ UnlockKey: `SWMKEY-1-${"k".repeat(43)}` });
      return name === "init" ? ok("node1aaaaaaaaaaaaaaaaaaaa") : ok(name === undefined ? swarmRow(rows.state) : null);
    case "nodes":
      return handleNodes(request, name);
    case "services":
      return handleServices(request, rows, name, verb);
    case "skein":
      if (name === "v1" && verb === "audit") return ok(auditEntries);
      if (request.path.endsWith("/whoami")) return ok({ Role: "admin" });
      if (request.path.endsWith("/v1/images")) return ok([]);
      if (request.path.endsWith("/deploy")) return handleDeploy(request, rows);
      if (request.path.endsWith("/status")) return ok({ Services: [] });
      if (request.path.endsWith("/v1/routes")) return ok([]);
      if (request.path.endsWith("/outage")) return ok(outage);
      if (request.path.endsWith("/usage/tasks")) return ok([taskUsage]);
      return request.path.endsWith("/explain")
        ? ok({ Nodes: nodeExplanations })
        : handleServiceAction(request.path, rows);
    case "containers":
      return name === "gone" ? notFound("container gone") : ok(buildStats(name === "busy" ? 1.5 : 0));
    case "tasks":
      return handleTasks(rows, name);
    case "networks":
      return handleNetworks(request, rows, name);
    case "secrets":
    case "configs":
      return handleSecretsOrConfigs(request, noun === "secrets" ? rows.secret : rows.config, name, verb);
    case "distribution":
      return handleDistribution(request.path);
    default:
      return notFound("page");
  }
}

/** Stores a stack's objects at once, without a revision. Tests of the deploy's steps need the cluster in cluster.ts. */
function handleDeploy(request: StubRequest, rows: Rows): StubResponse {
  const body = request.body as Readonly<Record<string, readonly Row[]>>; // The cast matches `StackContent`.
  const specs = (body["Services"] ?? []).map(({ Spec }) => Spec as Row); // The cast matches `StackServiceRequest`.
  const objects = { network: body["Networks"], secret: body["Secrets"], config: body["Configs"], service: specs };
  const Changes = Object.entries(objects).flatMap(([Kind, list = []]) =>
    list.map((spec) => {
      if (!body["DryRun"]) handleRequest({ ...request, path: `/${Kind}s/create`, body: spec }, rows);
      return { Kind, Name: spec["Name"] ?? "", Effect: "create", Details: [] };
    }),
  );
  return ok({ Unchanged: false, Changes, Warnings: [] });
}

const taskUsage = {
  id: "task1",
  cpu: 0.01,
  memory: 1_024,
  memoryLimit: 2_048,
  read: 0,
  written: 3,
  received: 1.2,
  sent: 2,
};

/** Returns engine stats for a container that used `cores` CPUs for one second. */
function buildStats(cores: number): Row {
  const used = (total_usage: number): Row => ({ cpu_usage: { total_usage } });
  return {
    preread: "2026-01-01T00:00:00.5Z",
    read: "2026-01-01T00:00:01.5Z",
    precpu_stats: used(1e9),
    cpu_stats: used(1e9 + cores * 1e9),
    memory_stats: { usage: 3 * 2 ** 20, limit: 2 ** 30, stats: { inactive_file: 2 ** 20 } },
  };
}

function handleNodes(request: StubRequest, name: string | undefined): StubResponse {
  if (name === undefined) return ok(nodes);
  const node = nodes.find((row) => row["ID"] === name || getHostname(row) === name);
  if (node === undefined) return notFound(`node ${name}`);
  return ok(request.method === "GET" ? node : null);
}

function handleServices(
  request: StubRequest,
  { services, state }: Rows,
  name: string | undefined,
  verb: string | undefined,
): StubResponse {
  const withUpdateStatus = (row: Row): Row =>
    state.updateStatus === undefined ? row : { ...row, UpdateStatus: state.updateStatus };
  if (name === undefined) {
    const requested = getFilterValues(request, "id").concat(getFilterValues(request, "name"));
    const labels = getFilterValues(request, "label");
    const found = [...services.values()].filter((row) => {
      const isNamed =
        requested.length === 0 || requested.includes(String(row["ID"])) || requested.includes(getName(row));
      return isNamed && labels.every((label) => hasLabel(row, label));
    });
    if (request.query.has("rollout"))
      return ok(found.map((row) => ({ ...withUpdateStatus(row), RolloutStatus: describeRollout(row, state) })));
    return ok(found.map(withUpdateStatus));
  }
  if (name === "create") {
    const spec = request.body as Row; // The cast is safe, because the request body is a spec.
    // Derive the ID from the name, because docker creates a stack's services in random order.
    const id = `service${String(spec["Name"] ?? "unnamed")}`.padEnd(25, "a");
    const status = { RunningTasks: 2, DesiredTasks: 3, CompletedTasks: 0 };
    services.set(id, {
      ID: id,
      Version: { Index: 7 },
      Spec: spec,
      CreatedAt: created,
      UpdatedAt: created,
      ServiceStatus: status,
    });
    return { status: 201, json: { ID: id } };
  }
  const row = [...services.values()].find((service) => service["ID"] === name || getName(service) === name);
  if (row === undefined) return notFound(`service ${name}`);
  if (verb === "update" && request.query.get("version") !== String((row["Version"] as Row)["Index"]))
    return { status: 500, json: { message: "rpc error: code = Unknown desc = update out of sequence" } };
  if (verb === "logs") return { status: 200, bytes: logBytes(String(row["ID"]), state.logLine) };
  if (verb === "update" && !request.query.has("rollback"))
    services.set(String(row["ID"]), { ...row, Spec: request.body as Row });
  if (verb === "update") {
    state.updateStatus = state.statusAfterUpdate ?? state.updateStatus;
    return ok({});
  }
  if (request.method === "DELETE") services.delete(String(row["ID"]));
  return ok(request.method === "DELETE" ? null : withUpdateStatus(row));
}

/** With an `updateStatus`, responds like the previous version, which leaves the update to the client. */
function describeRollout(service: Row, { updateStatus, rollout }: Rows["state"]): Json {
  if (updateStatus !== undefined) return { State: "converged" };
  const Replicas = runningTasks(service).map((_, index) => ({
    Name: `${getName(service)}.${index + 1}`,
    State: "running",
    IsDone: true,
  }));
  const counts = { Goal: "running", Done: Replicas.length, Desired: Replicas.length };
  return JSON.parse(JSON.stringify({ State: "converged", Outcome: "converged", ...counts, Replicas, ...rollout?.() }));
}

/** Handles `/skein/v1/services/{id}/{verb}`. */
function handleServiceAction(path: string, { services, state }: Rows): StubResponse {
  const [, , , , id = "", verb = ""] = path.split("/");
  if (verb === "explain") return ok({ Nodes: nodeExplanations });
  const row = services.get(id) ?? [...services.values()].find((service) => getName(service) === id);
  if (row === undefined) return notFound(`service ${id}`);
  const spec = row["Spec"] as Row; // The cast is safe, because a stored service always has a spec.
  if (verb === "rebalance")
    return ok({
      Status: state.rebalance,
      Moves: [{ Slot: 2, From: "node1aaaaaaaaaaaaaaaaaaaa", To: "node2aaaaaaaaaaaaaaaaaaaa" }],
    });
  if (verb === "history") return ok(buildHistory(spec));
  if (verb === "stop") services.set(id, { ...row, Spec: { ...spec, Labels: { "skein.stopped": "true" } } });
  if (verb === "restart") state.updateStatus = state.statusAfterUpdate ?? state.updateStatus;
  return ok({ Warnings: null });
}

const auditEntries: readonly Row[] = [
  {
    Time: "2026-01-02T03:04:06.5Z",
    By: "ci",
    Asked: "service rm web",
    Details: "",
    Error: "no",
    Count: 3,
    First: "2026-01-02T03:04:05.5Z",
  },
  {
    Time: "2026-01-02T03:04:05.5Z",
    By: "root (alice)",
    From: "socket on m1",
    Asked: "service update web",
    Details: "image web:1 → web:2",
  },
];

function buildHistory(spec: Row): readonly Row[] {
  const older = { TaskTemplate: { ContainerSpec: { Image: "nginx:0" } } };
  return [
    {
      Revision: 2,
      CreatedAt: created,
      By: "alice",
      Running: true,
      Changes: ["image nginx:0 → nginx", "env A"],
      Spec: spec,
    },
    { Revision: 1, CreatedAt: created, Running: false, Changes: ["created"], Spec: older },
  ];
}

function handleTasks({ services, state }: Rows, name: string | undefined): StubResponse {
  const rows = [...services.values()];
  const tasks = state.tasks?.(rows) ?? rows.flatMap(runningTasks);
  if (name === undefined) return ok(tasks);
  const task = tasks.find((row) => row["ID"] === name);
  return task === undefined ? notFound(`task ${name}`) : ok(task);
}

/** Returns all desired tasks of a replicated service, running on the first node. */
function runningTasks(service: Row): readonly Row[] {
  const spec = service["Spec"] as Row; // The cast is safe, because a stored service always has a spec.
  const mode = spec["Mode"] as { readonly Replicated?: { readonly Replicas?: number } };
  const count = mode.Replicated?.Replicas ?? 1;
  return Array.from({ length: count }, (_, index) => ({
    ID: index === 0 ? getLoggingTaskId(String(service["ID"])) : `task${index + 1}of${String(service["ID"])}`,
    CreatedAt: created,
    Spec: spec["TaskTemplate"] as Row, // The cast is safe, because a spec always has a task template.
    ServiceID: service["ID"] ?? "",
    Slot: index + 1,
    NodeID: "node1aaaaaaaaaaaaaaaaaaaa",
    DesiredState: "running",
    Status: { State: "running", Timestamp: created, Message: "started" },
  }));
}

function handleNetworks(request: StubRequest, { networks }: Rows, name: string | undefined): StubResponse {
  if (name === undefined) {
    return ok(
      [...networks.values()].filter((row) =>
        getFilterValues(request, "label").every((label) => hasOwnLabel(row, label)),
      ),
    );
  }
  if (name === "create") {
    const body = request.body as Row; // The cast is safe, because the request body is a network.
    const id = `net${String(body["Name"])}`;
    networks.set(String(body["Name"]), { ...body, Id: id, Scope: "swarm" });
    return { status: 201, json: { Id: id, Warning: "" } };
  }
  const row = networks.get(name) ?? [...networks.values()].find((network) => network["Id"] === name);
  if (row === undefined) return notFound(`network ${name}`);
  if (request.method === "DELETE") networks.delete(String(row["Name"]));
  return request.method === "DELETE" ? { status: 204 } : ok(row);
}

function handleSecretsOrConfigs(
  request: StubRequest,
  rows: Map<string, Row>,
  name: string | undefined,
  verb: string | undefined,
): StubResponse {
  if (name === undefined) {
    const requested = getFilterValues(request, "name");
    const labels = getFilterValues(request, "label");
    const found = [...rows.values()].filter((row) => requested.length === 0 || requested.includes(getName(row)));
    return ok(found.filter((row) => labels.every((label) => hasLabel(row, label))));
  }
  if (name === "create") {
    const spec = request.body as Row; // The cast is safe, because the request body is a spec.
    const id = `stored${rows.size + 1}`;
    rows.set(String(spec["Name"]), storedRow(id, spec));
    return { status: 201, json: { ID: id } };
  }
  const row = rows.get(name) ?? [...rows.values()].find((object) => object["ID"] === name);
  if (row === undefined) return notFound(`object ${name}`);
  if (request.method === "DELETE") {
    rows.delete(getName(row));
    return { status: 204 };
  }
  if (verb !== "update") return ok(row);
  // The cast is safe, because the request body is a spec.
  const [before, after] = [row["Spec"], request.body] as readonly Row[];
  const isSame = before?.["Data"] === undefined || before["Data"] === after?.["Data"];
  return isSame ? ok(null) : { status: 400, json: { message: "only updates to Labels are allowed" } };
}

function handleDistribution(path: string): StubResponse {
  if (!path.includes("registry.example")) return { status: 404, json: { message: "no such image" } };
  const digest = `sha256:${"ab".repeat(32)}`;
  return ok({
    Descriptor: { mediaType: "application/vnd.oci.image.index.v1+json", digest, size: 1 },
    Platforms: [
      { architecture: "amd64", os: "linux" },
      { architecture: "arm", os: "linux", variant: "v7" },
    ],
  });
}

/** Returns the ID of the task that produces a service's log lines. */
export function getLoggingTaskId(serviceId: string): string {
  return `task1of${serviceId}`.padEnd(25, "a").slice(0, 25);
}

function logBytes(serviceId: string, line: string): Buffer {
  const ids = [
    "node.id=node1aaaaaaaaaaaaaaaaaaaa",
    `service.id=${serviceId}`,
    `task.id=${getLoggingTaskId(serviceId)}`,
  ];
  const details = ids.map((id) => `com.docker.swarm.${id}`).join(",");
  const frame = (stream: number, text: string): Buffer => {
    const payload = Buffer.from(`${details} ${text}\n`);
    const header = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0]);
    header.writeUInt32BE(payload.length, 4);
    return Buffer.concat([header, payload]);
  };
  return Buffer.concat([frame(1, line), frame(2, "oops")]);
}

function getFilterValues(request: StubRequest, key: string): readonly string[] {
  const text = request.query.get("filters");
  if (text === null) return [];
  // The cast matches Docker's filter format.
  const filters = JSON.parse(text) as Readonly<Record<string, Readonly<Record<string, boolean>>>>;
  return Object.keys(filters[key] ?? {});
}

function hasLabel(row: Row, label: string): boolean {
  return hasOwnLabel(row["Spec"] as Row, label); // The cast is safe, because every object except a network has a spec.
}

function hasOwnLabel(object: Row, label: string): boolean {
  const [key = "", value] = label.split("=");
  // The cast is safe, because the API defines labels as a string map.
  const labels = (object["Labels"] ?? {}) as Readonly<Record<string, string>>;
  return Object.hasOwn(labels, key) && (value === undefined || labels[key] === value);
}

function getName(row: Row): string {
  return String((row["Spec"] as Row)["Name"]); // The cast is safe, because every object except a network has a spec.
}

function getHostname(row: Row): string {
  return String((row["Description"] as Row)["Hostname"]); // The cast is safe, because every node has a description.
}

function storedRow(id: string, spec: Row): Row {
  return { ID: id, Version: { Index: 5 }, CreatedAt: created, UpdatedAt: created, Spec: spec };
}

function ok(json: Json): StubResponse {
  return json === null ? { status: 200 } : { status: 200, json };
}

function notFound(what: string): StubResponse {
  return { status: 404, json: { message: `${what} not found` } };
}
