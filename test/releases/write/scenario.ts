import { hash } from "node:crypto";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { until } from "../../cluster/harness/cluster.ts";
import type { Json } from "../fixture.ts";
import type { OldCluster } from "./old-cluster.ts";

/* Creates one object of every kind, in every state that lasts. Add the features of a new release here. */

export interface Context {
  readonly old: OldCluster;
  readonly webhook: string;
  readonly backupKey: string;
}

export interface Step {
  /** The first release that has the feature. */
  readonly since: string;
  /** Whether the step runs after the snapshot, so that its changes are only in the log. */
  readonly isInLog?: true;
  run(context: Context): Promise<void>;
}

const [second, year] = [1e9, 365 * 86_400e9];
const volume = (Source: string, Target = "/data") => ({ Type: "volume", Source, Target });
const on = (node: string) => ({ Placement: { Constraints: [`node.labels.name==${node}`] } });

async function create(old: OldCluster, Name: string, options: Json = {}, running = 1): Promise<void> {
  const { container, task, headers, ...spec } = options;
  // Without a health check, the worker would wait for the fake container to open its published port.
  const health = spec.EndpointSpec?.Ports && { Healthcheck: { Test: ["CMD", "true"] } };
  const TaskTemplate = { ContainerSpec: { Image: "busybox", ...health, ...container }, ...task };
  const body = { Name, UpdateConfig: { Monitor: second / 2, Parallelism: 1 }, TaskTemplate, ...spec };
  await old.call("POST /services/create", body, { headers });
  await waitForTasks(old, Name, "running", running);
}

async function waitForTasks(old: OldCluster, service: string, state: string, count = 1): Promise<void> {
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [service] }))}`;
  await until(`${count} ${state} tasks of ${service}`, async () => {
    const tasks = await old.call(`GET ${path}`);
    return tasks.filter(({ Status }: Json) => Status.State === state).length >= count;
  });
}

/** Updates the service's arguments, and waits for the update's state or phase. */
async function update(old: OldCluster, service: string, args: string, expected: string): Promise<void> {
  await old.update(`/services/${service}`, (spec) => {
    spec.TaskTemplate.ContainerSpec.Args = args.split(" ");
  });
  await until(`${service} to be ${expected}`, async () => {
    const { State, Phase } = (await old.call(`GET /services/${service}`)).UpdateStatus ?? {};
    return (Phase ?? State) === expected;
  });
}

async function waitFor(old: OldCluster, path: string, isDone: (body: Json) => boolean): Promise<void> {
  await until(path, async () => isDone(await old.call(`GET /skein/v1/${path}`)));
}

/** Creates a service on w1 whose volume `<name>_data` has a file `rows` with the service's name. */
async function createWithData(old: OldCluster, name: string, Labels: object): Promise<void> {
  const { engine } = old.nodes.get("w1");
  await engine.createVolume(`${name}_data`, {});
  old.writeFile(`w1-volumes/${name}_data/_data/rows`, name);
  engine.volumeStore.set(`${name}_data`, "data");
  await waitFor(old, "volumes", (copies) => copies.some(({ Name }: Json) => Name === `${name}_data`));
  await create(old, name, { Labels, container: { Mounts: [volume(`${name}_data`)] } });
}

function deploy(old: OldCluster, version: number, flags = ""): Promise<string> {
  const common = { image: "busybox", deploy: { update_config: { monitor: "100ms" } } };
  const services = {
    web: { ...common, environment: { VERSION: `${version}` }, configs: ["page"], depends_on: ["db"] },
    db: { ...common, volumes: ["data:/data"], secrets: ["password"] },
  };
  const [configs, secrets] = [{ page: { file: "./page" } }, { password: { file: "./password" } }];
  old.writeFile("page", "welcome");
  old.writeFile("password", "stack secret");
  old.writeFile("compose.yml", JSON.stringify({ services, volumes: { data: {} }, configs, secrets }));
  return old.skein(`stack deploy --resolve-image never -c compose.yml ${flags}shop`);
}

async function createSwarm({ old }: Context): Promise<void> {
  await old.start("m1");
  // Tests open the manager without its workers, and years later.
  const Spec = { Dispatcher: { HeartbeatPeriod: 600 * second }, CAConfig: { NodeCertExpiry: 15 * year } };
  await old.call("POST /swarm/init", { Availability: "pause", Spec });
  for (const name of ["w1", "w2"]) await joinWorker(old, name);
}

/** Returns the node's path in the API. */
async function joinWorker(old: OldCluster, name: string): Promise<string> {
  const JoinToken = (await old.call("GET /swarm")).JoinTokens.Worker;
  const { node } = await old.start(name);
  await old.call("POST /swarm/join", { RemoteAddrs: [old.nodes.get("m1").address], JoinToken }, { node: name });
  const path = `/nodes/${node.state().nodeId}`;
  await until(name, async () => (await old.call(`GET ${path}`)).Status.State === "ready");
  await old.update(path, (spec) => Object.assign(spec, { Labels: { name } }));
  return path;
}

/** Drains the node w3, which later leaves the swarm while it has a task with a volume. */
async function loseNode({ old }: Context): Promise<void> {
  const [w2, w3] = [`/nodes/${old.nodes.get("w2").node.state().nodeId}`, await joinWorker(old, "w3")];
  const addLabel = (path: string, name: string) =>
    old.update(path, (spec) => Object.assign(spec.Labels, { [name]: "1" }));
  const createOnW3 = async (name: string, container = {}): Promise<void> => {
    await addLabel(w3, name);
    await create(old, name, { container, task: { Placement: { Constraints: [`node.labels.${name}==1`] } } });
    await addLabel(w2, name);
  };
  await createOnW3("drained");
  await old.update(w3, (spec) => Object.assign(spec, { Availability: "drain" }));
  await waitForTasks(old, "drained", "shutdown");
  await old.update(w3, (spec) => Object.assign(spec, { Availability: "active" }));
  await createOnW3("rescheduled");
  await createOnW3("stranded", { Mounts: [volume("stranded_data")] });
  await old.call("POST /swarm/leave", undefined, { node: "w3" });
  await until("w3 to be down", async () => (await old.call(`GET ${w3}`)).Status.State === "down");
}

async function createServices({ old }: Context): Promise<void> {
  await old.call("POST /networks/create", { Name: "front", Driver: "overlay", Attachable: true });
  const IPAM = { Config: [{ Subnet: "10.9.0.0/24" }] };
  await old.call("POST /networks/create", { Name: "back", Driver: "overlay", Internal: true, IPAM });
  const secret = await old.call("POST /secrets/create", { Name: "token", Data: btoa("secret value") });
  const config = await old.call("POST /configs/create", { Name: "page", Data: btoa("<p>config value</p>") });
  const File = { Name: "file", UID: "0", GID: "0", Mode: 0o444 };
  await create(
    old,
    "web",
    {
      headers: { "x-registry-auth": btoa(JSON.stringify({ username: "ann", password: "registry password" })) },
      Mode: { Replicated: { Replicas: 2 } },
      Labels: { "skein.min-available": "1", "skein.sticky": "client-ip", "skein.restart.max-delay": "1m" },
      EndpointSpec: {
        Ports: [
          { TargetPort: 80, PublishedPort: 8080 },
          { TargetPort: 53, Protocol: "udp" },
        ],
      },
      task: { Networks: [{ Target: "front", Aliases: ["www"] }], Resources: { Reservations: { MemoryBytes: 64e6 } } },
      container: {
        Secrets: [{ SecretID: secret.ID, SecretName: "token", File }],
        Configs: [{ ConfigID: config.ID, ConfigName: "page", File }],
      },
    },
    2,
  );
  await update(old, "web", "version 2", "completed");
  const hostPort = { Ports: [{ TargetPort: 9100, PublishedPort: 9100, PublishMode: "host" }] };
  const hostRoot = { Mounts: [{ Type: "bind", Source: "/", Target: "/host", ReadOnly: true }] };
  await create(old, "agent", { Mode: { Global: {} }, EndpointSpec: hostPort, container: hostRoot }, 2);
  await create(old, "database", {
    Labels: { "skein.on-lost": "keep" },
    EndpointSpec: { Ports: [{ TargetPort: 5432, PublishedPort: 5432 }] },
    task: { Networks: [{ Target: "back" }] },
    container: { Mounts: [volume("database_data", "/var/lib/postgresql/data")] },
  });
  const members = { Mode: { Replicated: { Replicas: 2 } }, EndpointSpec: { Mode: "dnsrr" } };
  await create(old, "members", { ...members, container: { Mounts: [volume("member-{{.Task.Slot}}")] } }, 2);
  await create(old, "host-path", { container: { Mounts: [{ Type: "bind", Source: old.directory, Target: "/data" }] } });
  await create(old, "anonymous", { container: { Mounts: [{ Type: "volume", Target: "/data" }] } });
  await create(old, "pending", { task: on("absent"), Labels: { "skein.autoscale": "1..3" } }, 0);
  await create(old, "stopped");
  await old.update("/services/stopped", (spec) => Object.assign(spec.Labels, { "skein.stopped": "true" }));
  await waitForTasks(old, "stopped", "shutdown");
}

async function createJobs({ old }: Context): Promise<void> {
  const job = { Mode: { ReplicatedJob: {} }, UpdateConfig: undefined, container: { Args: ["exit", "0"] } };
  await create(old, "job", job, 0);
  await create(old, "global-job", { ...job, Mode: { GlobalJob: {} }, task: on("w2") }, 0);
  await create(old, "cron", { ...job, Labels: { "skein.schedule": "0 0 29 2 *" } }, 0);
  const failing = { container: { Args: ["exit", "3"] }, task: { RestartPolicy: { Condition: "none" } } };
  await create(old, "failed-job", { ...job, ...failing }, 0);
  await waitForTasks(old, "job", "complete");
  await waitForTasks(old, "global-job", "complete");
  await waitForTasks(old, "failed-job", "failed");
}

async function failUpdates({ old }: Context): Promise<void> {
  const UpdateConfig = { Monitor: 2 * second, Parallelism: 1, FailureAction: "rollback", Order: "start-first" };
  await create(old, "rolled-back", { UpdateConfig, RollbackConfig: { Monitor: second / 2, Parallelism: 1 } });
  await update(old, "rolled-back", "exit 1", "rollback_completed");
  await create(
    old,
    "paused",
    {
      UpdateConfig: { ...UpdateConfig, FailureAction: "pause", Order: "stop-first" },
      Mode: { Replicated: { Replicas: 2 } },
      task: { RestartPolicy: { Delay: 3_600 * second } },
    },
    2,
  );
  await update(old, "paused", "exit 1", "paused");
}

async function attachContainer({ old }: Context): Promise<void> {
  const { node, engine } = old.nodes.get("w1");
  const attachment = { Networks: [{ Target: "front", Aliases: ["shell"] }], Ports: [] };
  const { taskId, networking } = await node.attach(attachment, AbortSignal.timeout(30_000));
  const labels = { "skein.managed": "", "skein.attachment": taskId };
  const spec = { ContainerSpec: { Image: "busybox" } };
  await engine.start(await engine.create({ name: "shell", labels, spec, networking, files: [] }));
}

async function grantAccess({ old, webhook }: Context): Promise<void> {
  const grant = (Name: string, Role: string, Kind: string, more = {}) =>
    old.call("POST /skein/v1/access", { Name, Role, Credential: { Kind, Digest: hash("sha256", Name) }, ...more });
  await grant("ann", "admin", "certificate");
  await grant("pipeline", "deploy", "token", { Stacks: ["shop"], ExpiresIn: 5 * year });
  await grant("viewer", "view", "token");
  await old.call("POST /skein/v1/alerts", { URL: webhook });
}

async function createRoutes({ old }: Context): Promise<void> {
  const route = (name: string, settings: object) =>
    Object.entries({ host: "shop.test", port: "80", tls: "internal", ...settings }).map(([key, value]) => [
      `skein.http.${name}${key}`,
      value,
    ]);
  await old.call("POST /secrets/create", { Name: "users", Data: btoa(`ann:$5$salt$${"a".repeat(43)}\n`) });
  const options = (await old.includes("72a693a")) && {
    "response-headers": "X-Frame-Options: DENY",
    compress: "true",
    "rate-limit": "100/10s",
    "max-body": "10m",
    "error-page": "config:page",
  };
  const labels = [
    ...route("", { "redirect-from": "www.shop.test", sticky: "true" }),
    ...route("admin.", { path: "/admin", allow: "10.0.0.0/8", auth: "secret:users", ...options }),
    ...route("api.", { path: "/admin/api", "strip-path": "true" }),
    ...route("plain.", { host: "plain.test", tls: "off" }),
  ];
  await create(old, "site", { Labels: Object.fromEntries(labels) });
  await until("the certificate", async () => old.state.count("certificate") > 0);
}

async function pushImage({ old }: Context): Promise<void> {
  const diffId = `sha256:${hash("sha256", "layer")}`;
  const headers = { "content-type": "application/vnd.skein.layer" };
  const path = `/skein/v1/images/layers?diffId=${diffId}`;
  await new Promise((resolve, reject) => {
    request({ socketPath: old.nodes.get("m1").socket, method: "POST", path, headers }, (reply) => resolve(text(reply)))
      .on("error", reject)
      .end(gzipSync("layer"));
  });
  const config = { os: "linux", architecture: "amd64", rootfs: { type: "layers", diff_ids: [diffId] } };
  await old.call("POST /skein/v1/images", { Name: "pushed:1", Configs: [btoa(JSON.stringify(config))] });
}

async function moveVolume({ old }: Context): Promise<void> {
  await createWithData(old, "moved", {});
  await old.call(`POST /skein/v1/services/moved/move?node=${old.nodes.get("w2").node.state().nodeId}`);
  await waitFor(old, "services/moved/move", ({ State }) => State === "completed");
}

async function backUpVolume({ old, backupKey }: Context): Promise<void> {
  old.writeFile("target/.keep", "");
  await old.call("POST /skein/v1/backups/targets", { Name: "disk", URL: `${old.directory}/target`, Key: backupKey });
  const schedule = { "skein.backup.schedule": "0 0 29 2 *", "skein.backup.keep": "7d" };
  await createWithData(old, "saved", { "skein.backup.to": "disk", ...schedule });
  for (const operation of ["backup", "restore"]) {
    const { Runs } = await old.call(`POST /skein/v1/services/saved/${operation}`, {});
    await waitFor(old, `backups/runs/${Runs[0]}`, ({ State, Error: error }) => {
      if (State === "failed") throw new Error(error);
      return State === "complete";
    });
  }
}

async function holdUpdates({ old }: Context): Promise<void> {
  await create(old, "released", { Labels: { "skein.release.command": "exit 0" } });
  await old.update("/services/released", (spec) => Object.assign(spec.Labels, { "skein.release.command": "exit 1" }));
  await update(old, "released", "version 2", "release_failed");
  await create(old, "releasing");
  const slow = { "skein.release.command": "migrate", "skein.release.timeout": "1h" };
  await old.update("/services/releasing", (spec) => Object.assign(spec.Labels, slow));
  await update(old, "releasing", "version 2", "release_running");
  await create(old, "canary", { Labels: { "skein.canary": "1" }, Mode: { Replicated: { Replicas: 2 } } }, 2);
  await update(old, "canary", "version 2", "canary_ready");
}

async function runOneOffTasks({ old }: Context): Promise<void> {
  await old.call("POST /skein/v1/services/web/run", { Args: ["exit", "0"], Detach: true });
  await waitForTasks(old, "web", "complete");
  await old.call("POST /skein/v1/services/web/run", { Args: ["console"], Detach: true });
  await waitForTasks(old, "web", "running", 3);
}

async function createStandby({ old }: Context): Promise<void> {
  await createWithData(old, "standby", { "skein.standby": "24h" });
  await waitFor(old, "standbys", ([standby]) => standby?.Copy?.CapturedAt !== undefined);
}

async function useChecksAndSignIn({ old }: Context): Promise<void> {
  await create(old, "checked", { Labels: { "skein.ready.tcp": "80", "skein.primary.command": "true" } });
  const Credential = { Kind: "oidc", Issuer: "github", Claims: { repository: "acme/shop", ref: "refs/heads/main" } };
  await old.call("POST /skein/v1/access", { Name: "actions", Role: "deploy", Credential });
}

async function deployStack({ old }: Context): Promise<void> {
  await deploy(old, 1);
}

async function deployPreview({ old }: Context): Promise<void> {
  await deploy(old, 1, "--preview pr1 ");
}

async function updateStack({ old }: Context): Promise<void> {
  await deploy(old, 2);
}

async function rollBackStack({ old }: Context): Promise<void> {
  await deploy(old, 3);
  await old.skein("stack rollback shop");
}

export const steps: readonly Step[] = [
  ...[createSwarm, loseNode, createServices, createJobs, failUpdates, attachContainer].map((run) => ({
    since: "984c749",
    run,
  })),
  { since: "984c749", run: deployStack },
  { since: "6b3cf54", run: grantAccess },
  ...[createRoutes, pushImage, moveVolume, backUpVolume, holdUpdates].map((run) => ({ since: "0495d65", run })),
  ...[runOneOffTasks, createStandby].map((run) => ({ since: "133b950", run })),
  { since: "8c35478", run: rollBackStack },
  { since: "72a693a", run: useChecksAndSignIn },
  { since: "72a693a", run: deployPreview },
  { since: "984c749", isInLog: true, run: updateStack },
];
