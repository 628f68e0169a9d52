import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Dashboard, openDashboard } from "../../dashboard/server/local.ts";
import type { Loss } from "../../model/cluster/loss.ts";
import { Cluster } from "./cluster.ts";
import { skein } from "./session.ts";

/* Moves a database between random states with each kind of client, and compares the gate with a model of the losses. */

let cluster: Cluster;
let directory: string;
let dashboard: Dashboard;
let session: string;
beforeAll(async () => {
  cluster = await Cluster.start();
  directory = mkdtempSync(join(tmpdir(), "skein-gate-"));
  const target = { url: "/backups", key: "key", credentials: {} };
  cluster.world.mustRun({ kind: "addBackupTarget", id: "offsite", target });
  const api = { connect: () => connect(cluster.host.replace("unix://", "")), headers: {} };
  dashboard = await openDashboard({ uiDirectory: directory, api, generateSecret: () => crypto.randomUUID() });
  const { origin, hash } = new URL(dashboard.link);
  session = await (await fetch(`${origin}/open`, { method: "POST", body: hash.replace("#open=", "") })).text();
});
afterAll(async () => {
  await dashboard.close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const choices = {
  volume: ["old", "new"],
  version: [15, 16],
  replicas: [3, 2, 1],
  // From the narrowest to the widest.
  allow: ["10.1.0.0/16", "10.0.0.0/8", ""],
  backup: ["offsite", ""],
  standby: ["1h", ""],
  password: ["one", "two", ""],
} as const;
type State = { readonly [Key in keyof typeof choices]: (typeof choices)[Key][number] };

/** The model. It shares no code with the gate. */
function listExpected(from: State, to: State): readonly string[] {
  const keepsData = from.volume === to.volume;
  const conditions = {
    access: choices.allow.indexOf(to.allow) > choices.allow.indexOf(from.allow),
    backups: keepsData && from.backup !== "" && to.backup === "",
    data: !keepsData,
    image: keepsData && to.version < from.version,
    majority: from.replicas > 1 && to.replicas === 1,
    standby: keepsData && from.standby !== "" && to.standby === "",
    variable: from.password !== "" && to.password === "",
  };
  return Object.entries(conditions).flatMap(([kind, isLost]) => (isLost ? kind : []));
}

function toLabels(stack: string, { allow, backup, standby }: State): Record<string, string> {
  const settings = {
    "http.host": `${stack}.test`,
    "http.port": "80",
    "min-available": "0",
    "http.allow": allow,
    "backup.to": backup,
    standby,
  };
  return Object.fromEntries(
    Object.entries(settings).flatMap(([key, value]) => (value ? [[`skein.${key}`, value]] : [])),
  );
}

const [Hostname, Target] = ["db-{{.Task.Slot}}", "/var/lib/postgresql/data"];
const toSource = (stack: string, { volume }: State): string => `${stack}_${volume}-{{.Task.Slot}}`;

function toSpec(stack: string, state: State, labels = {}): object {
  const Mounts = [{ Type: "volume", Source: toSource(stack, state), Target }];
  const ContainerSpec = { Image: `postgres:${state.version}`, Hostname, Mounts, Env: [`PASSWORD=${state.password}`] };
  return {
    Name: `${stack}_db`,
    Labels: { "com.docker.stack.namespace": stack, ...toLabels(stack, state), ...labels },
    Mode: { Replicated: { Replicas: state.replicas } },
    TaskTemplate: { ContainerSpec },
  };
}

function readState(stack: string): State {
  const { Labels, Mode, TaskTemplate } = cluster.world.state.serviceByName(`${stack}_db`).spec;
  const { Image, Mounts, Env } = TaskTemplate.ContainerSpec;
  return {
    volume: /_(old|new)-/.exec(Mounts[0].Source)[1],
    version: Number(Image.split(":")[1]),
    replicas: Mode.Replicated.Replicas,
    allow: Labels["skein.http.allow"] ?? "",
    backup: Labels["skein.backup.to"] ?? "",
    standby: Labels["skein.standby"] ?? "",
    password: Env[0].split("=")[1],
  };
}

/** Returns the names of the refused losses. */
function post(path: string, body: object): Promise<readonly string[]> {
  const isDashboard = path.startsWith("/api/");
  const server = isDashboard
    ? { host: "127.0.0.1", port: new URL(dashboard.link).port }
    : { socketPath: cluster.host.replace("unix://", "") };
  const headers = { "content-type": "application/json", ...(isDashboard && { authorization: `Bearer ${session}` }) };
  return new Promise((resolve, reject) => {
    request({ ...server, path, method: "POST", headers }, (response) => {
      json(response).then(({ message, Losses }: { message?: string; Losses?: Loss[] }) => {
        if (message !== undefined && Losses === undefined) reject(new Error(message));
        else resolve((Losses ?? []).map(({ Name }) => Name));
      }, reject);
    }).end(JSON.stringify(body));
  });
}

function getWritePath(stack: string): string {
  const service = cluster.world.state.serviceByName(`${stack}_db`);
  return service ? `/services/${service.id}/update?version=${service.meta.version}` : "/services/create?";
}

type Client = (stack: string, state: State, accept: readonly string[]) => Promise<readonly string[]>;

const clients: Record<string, Client> = {
  async skein(stack, state, accept) {
    const labels = { ...toLabels(stack, state), ...(accept.length > 0 && { "skein.accept": accept.join() }) };
    const db = {
      image: `postgres:${state.version}`,
      hostname: Hostname,
      // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a variable of the compose file.
      environment: { PASSWORD: "${PASSWORD}" },
      volumes: [`data:${Target}`],
      deploy: { replicas: state.replicas, labels },
    };
    const file = { services: { db }, volumes: { data: { name: toSource(stack, state) } } };
    writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
    const options = { host: cluster.host, directory, environment: { PASSWORD: state.password } };
    const { exitCode, stderr } = await skein(["stack", "deploy", "-d", "--resolve-image=never", stack], options);
    const names = /label skein\.accept=(\S+)/.exec(stderr)?.[1]?.split(",") ?? [];
    expect(exitCode, stderr).toBe(names.length === 0 ? 0 : 1);
    return names;
  },
  "the Docker API": (stack, state, accept) =>
    post(getWritePath(stack), toSpec(stack, state, { "skein.accept": accept.join() })),
  "the dashboard's service form": (stack, state, accept) =>
    post(`/api${getWritePath(stack)}&accept=${encodeURIComponent(accept.join())}`, toSpec(stack, state)),
  "the dashboard's deploy route": (stack, state, accept) =>
    post(`/api/skein/v1/stacks/${stack}/deploy?accept=${encodeURIComponent(accept.join())}`, {
      Services: [{ Spec: toSpec(stack, state) }],
    }),
};

const anyState = fc.record(
  Object.fromEntries(Object.entries(choices).map(([key, values]) => [key, fc.constantFrom(...values)])),
  { noNullPrototype: true },
);
const toKind = (name: string): string => /^(\w+):/.exec(name)?.[1] ?? "data";
let stacks = 0;

test.each(Object.entries(clients))(
  "through %s, a write loses nothing, is refused without a change, or has each loss accepted",
  { timeout: 120_000 },
  async (_, write) => {
    const seen = new Set<string>();
    const property = fc.asyncProperty(anyState, anyState, fc.nat(), async (from, to, omitted) => {
      stacks += 1;
      const stack = `s${stacks}`;
      expect(await write(stack, from, ["variable:PASSWORD"])).toEqual([]);
      const row = cluster.world.state.serviceByName(`${stack}_db`);
      const names = await write(stack, to, []);
      expect(names.map(toKind).sort()).toEqual(listExpected(from, to));
      if (names.length > 0) {
        const index = omitted % names.length;
        expect(await write(stack, to, names.toSpliced(index, 1))).toContain(names[index]);
        expect(cluster.world.state.serviceByName(`${stack}_db`)).toBe(row);
        expect(await write(stack, to, names)).toEqual([]);
      }
      expect(readState(stack)).toEqual(to);
      for (const kind of listExpected(from, to).join() === "" ? ["none"] : names.map(toKind)) seen.add(kind);
      cluster.world.mustRun({ kind: "removeService", id: row.id });
    });
    const best = {
      volume: "old",
      version: 16,
      replicas: 3,
      allow: "10.1.0.0/16",
      backup: "offsite",
      standby: "1h",
      password: "one",
    };
    const worst = { volume: "old", version: 15, replicas: 1, allow: "", backup: "", standby: "", password: "" };
    await fc.assert(property, {
      numRuns: Number(process.env["RUNS"] ?? 20),
      seed: Number(process.env["SEED"] ?? 1),
      examples: [
        [best, worst, 0],
        [worst, best, 0],
      ],
      endOnFailure: true,
    });
    expect([...seen].sort()).toEqual(["access", "backups", "data", "image", "majority", "none", "standby", "variable"]);
  },
);

/* A rename through clients that write one service at a time. */

const renameChoices = {
  /** `both` adds a second database. */
  service: ["db", "pg", "both"],
  volume: ["old", "new"],
  prunes: [true, false],
  /** The stock CLI sends the services in random order. */
  isClientFirst: [true, false],
} as const;
type Rename = { readonly [Key in keyof typeof renameChoices]: (typeof renameChoices)[Key][number] };

function toComposeFile({ service, volume }: Pick<Rename, "service" | "volume">, accept = "") {
  const deploy = { labels: accept === "" ? {} : { "skein.accept": accept } };
  const toDatabase = (source: string) => ({ image: "postgres:16", volumes: [`${source}:${Target}`], deploy });
  const key = service === "both" ? "db" : service;
  const services = {
    web: { image: "web:1", environment: { URL: `postgres://app@${key}:5432/app` }, deploy },
    [key]: toDatabase(volume),
    ...(service === "both" && { pg: toDatabase("second") }),
  };
  return { version: "3.8", services, volumes: { old: {}, new: {}, second: {} } };
}

type Deployer = (stack: string, change: Rename, accept: string) => Promise<string>;

async function runDeploy(client: string, stack: string, file: object, prunes: boolean): Promise<string> {
  writeFileSync(join(directory, "compose.yml"), JSON.stringify(file));
  const args = ["stack", "deploy", "-d", "-c", "compose.yml", "--resolve-image=never", `--prune=${prunes}`, stack];
  const { exitCode, stderr } = await (client === "docker"
    ? cluster.docker(args, directory)
    : skein(args, { host: cluster.host, directory }));
  const names = /label skein\.accept=(\S+)/.exec(stderr)?.[1] ?? "";
  expect(exitCode, stderr).toBe(names === "" ? 0 : 1);
  return names;
}

const deployers: Record<string, Deployer> = {
  skein: (stack, change, accept) => runDeploy("skein", stack, toComposeFile(change, accept), change.prunes),
  docker: (stack, change, accept) => runDeploy("docker", stack, toComposeFile(change, accept), change.prunes),
  async "docker, in a fixed order"(stack, change, accept) {
    const file = toComposeFile(change, accept);
    const old = cluster.world.state.serviceByName(`${stack}_db`);
    if (change.prunes && change.service === "pg" && old) await cluster.docker(["service", "rm", old.id], directory);
    const services = Object.entries(file.services);
    for (const [key, service] of change.isClientFirst ? services : services.reverse()) {
      const names = await runDeploy("docker", stack, { ...file, services: { [key]: service } }, false);
      if (names !== "") return names;
    }
    return "";
  },
};

/** Whether the application runs, and connects to a database on another volume than its first. */
function hasSwitchedData(stack: string): boolean {
  const getContainer = (key = "") =>
    cluster.world.state.serviceByName(`${stack}_${key}`)?.spec.TaskTemplate.ContainerSpec;
  const source = getContainer(/@(\w+)/.exec(getContainer("web").Env[0])[1])?.Mounts[0].Source;
  return source !== undefined && source !== `${stack}_old`;
}

test.each(Object.entries(deployers))(
  "through %s, a rename keeps the application on its data unless that loss is accepted, and a second database passes",
  { timeout: 120_000 },
  async (_, deploy) => {
    const changes = renameChoices.service.flatMap((service) =>
      renameChoices.volume.flatMap((volume) =>
        renameChoices.prunes.flatMap((prunes) =>
          renameChoices.isClientFirst.map((isClientFirst): Rename => ({ service, volume, prunes, isClientFirst })),
        ),
      ),
    );
    // Another check rejects a second server on the same volume.
    for (const change of changes.filter((each) => each.service !== "pg" || each.volume === "new" || each.prunes)) {
      stacks += 1;
      const [stack, title] = [`s${stacks}`, JSON.stringify(change)];
      expect(await deploy(stack, { ...change, service: "db", volume: "old" }, "")).toBe("");
      const expected = change.volume === "new" ? `${stack}_old` : "";
      for (const accept of ["", "other"]) {
        expect(await deploy(stack, change, accept), title).toBe(expected);
        expect(hasSwitchedData(stack), title).toBe(false);
      }
      expect(await deploy(stack, change, expected), title).toBe("");
      expect(hasSwitchedData(stack), title).toBe(expected !== "");
      for (const { id } of cluster.world.state.find("service", "stack", stack))
        cluster.world.mustRun({ kind: "removeService", id });
    }
  },
);

test("refuses a renamed database on an empty volume that takes the old name as an alias, without --prune", async () => {
  stacks += 1;
  const stack = `s${stacks}`;
  const deployWithAlias = (accept: string) => {
    const file = toComposeFile({ service: "pg", volume: "new" }, accept);
    const services = { pg: { ...file.services.pg, networks: { default: { aliases: ["db"] } } } };
    return runDeploy("docker", stack, { ...file, services }, false);
  };
  expect(await runDeploy("docker", stack, toComposeFile({ service: "db", volume: "old" }), false)).toBe("");
  expect(await deployWithAlias("")).toBe(`${stack}_old`);
  expect(cluster.world.state.serviceByName(`${stack}_pg`)).toBeUndefined();
  expect(await deployWithAlias(`${stack}_old`)).toBe("");
});
