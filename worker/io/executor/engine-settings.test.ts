import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { json } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { noopDataPlane } from "../../data-plane.ts";
import { toNodeDescription } from "../../engine/description.ts";
import { DockerEngine } from "../../engine/docker/client.ts";
import { taskWith } from "../../test/sample.ts";
import { ContainerActions } from "./actions.ts";

/*
 * Runs the worker's Docker client against a stub Engine API, to test engine settings that cannot be enabled on the test
 * host.
 */

let directory: string;
let server: Server;
let engine: DockerEngine;
/** Maps each request path to its response body. Requests for other paths are denied. */
let responses: Record<string, unknown>;
let events: { readonly filters: unknown; readonly stream: ServerResponse };
let mounted: readonly string[];
let warnings: unknown[];

beforeEach(async () => {
  directory = mkdtempSync("/dev/shm/skein-settings-");
  responses = { "/_ping": "OK", "/plugins": [], "/containers/create": { Id: "c1" }, "/images/busybox:latest/json": {} };
  setInfo({});
  warnings = [];
  server = createServer(async (request, response) => {
    const url = new URL(request.url?.replace(/^\/v[\d.]+/, "") ?? "", "http://docker");
    response.setHeader("Api-Version", "1.41");
    if (url.pathname === "/events") {
      events = { filters: JSON.parse(url.searchParams.get("filters") ?? ""), stream: response };
      return response.flushHeaders();
    }
    if (url.pathname === "/containers/create") {
      const body = (await json(request)) as { HostConfig: { Mounts?: { Source: string }[] } };
      mounted = (body.HostConfig.Mounts ?? []).map(({ Source }) => Source);
    }
    response.statusCode = responses[url.pathname] === undefined ? 403 : 200;
    response.end(JSON.stringify(responses[url.pathname] ?? { message: "denied" }));
  });
  await new Promise<void>((resolve) => server.listen(`${directory}/docker.sock`, resolve));
  engine = new DockerEngine(`${directory}/docker.sock`);
});

afterEach(async () => {
  engine.close();
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
  rmSync(directory, { recursive: true });
});

function setInfo(fields: object): void {
  const usual = { DockerRootDir: directory, Plugins: { Volume: ["local"] }, MemoryLimit: true, PidsLimit: true };
  responses["/info"] = { ...usual, CgroupVersion: "1", ...fields };
}

/** Creates the container for a task that has a secret and a config. */
async function create(Resources = {}): Promise<void> {
  const File = { Name: "a:b", UID: "33", GID: "44", Mode: 0o400 };
  const task = taskWith("t1", {
    Secrets: [{ File, SecretID: "s1", SecretName: "key" }],
    Configs: [{ File: { ...File, UID: "0", GID: "0" }, ConfigID: "c1", ConfigName: "app" }],
  });
  const assignments = new Map<string, AssignmentItem>([
    ["secret/s1", { kind: "secret", id: asId("s1"), name: "key", data: "eA==" }],
    ["config/c1", { kind: "config", id: asId("c1"), name: "app", data: "eA==" }],
  ]);
  const actions = new ContainerActions({
    nodeId: asId("node1"),
    engine,
    clock: { now: () => 0 },
    dataplane: noopDataPlane,
    directories: { secrets: `${directory}/secrets`, configs: `${directory}/configs` },
    socket: "/skein.sock",
    log: (_level, _text, details) => warnings.push(details?.["reason"]),
    describe: async () => toNodeDescription(await engine.info(), "alpha"),
    assignments: () => assignments,
    awaitSecretsAndConfigs: async () => undefined,
    isRestoringVolume: () => false,
  });
  await actions.create({ ...task, spec: { ...task.spec, Resources } }, new AbortController().signal);
}

const plugin = (Name: string, Enabled: boolean, ...Types: string[]) => ({
  Name,
  Enabled,
  Config: { Interface: { Types } },
});
const pluginNames = async (): Promise<string[]> =>
  (await engine.info()).plugins.map(({ type, name }) => `${type} ${name}`);

test("refreshes the list of managed plugins after a plugin event", async () => {
  const both = ["docker.volumedriver/1.0", "docker.logdriver/1.0"];
  responses["/plugins"] = [plugin("both:latest", true, ...both), plugin("loki:latest", false, "docker.logdriver/1.0")];
  expect(await pluginNames()).toEqual(["Log both:latest", "Volume both:latest", "Volume local"]);
  expect(events.filters).toEqual({ type: ["daemon", "plugin"], event: ["reload", "enable", "disable", "remove"] });
  responses["/plugins"] = [plugin("both:latest", false, ...both), plugin("loki:latest", true, "docker.logdriver/1.0")];
  events.stream.write('{"Type":"plugin","Action":"enable","Actor":{"ID":"loki:latest"}}\n');
  await vi.waitFor(async () => expect(await pluginNames()).toEqual(["Log loki:latest", "Volume local"]), 60_000);
});

test("builds the node description even when listing plugins is denied", async () => {
  responses["/plugins"] = undefined;
  expect(await pluginNames()).toEqual(["Volume local"]);
});

test.each([
  [{}, undefined],
  [{ CgroupVersion: "2" }, ["swappiness"]],
  [{ MemoryLimit: false }, ["memory", "swappiness"]],
  [{ PidsLimit: false }, ["pids"]],
])(
  "reports which resource limits the engine does not support (engine info: %j, unsupported: %j)",
  async (fields, limits) => {
    setInfo(fields);
    expect(toNodeDescription(await engine.info(), "alpha").unsupportedLimits).toEqual(limits);
  },
);

test.runIf(hasMountNamespaces)("logs a warning when the engine discards the swappiness setting", async () => {
  setInfo({ CgroupVersion: "2" });
  responses["/containers/create"] = { Id: "c1", Warnings: ["Memory swappiness discarded."] };
  await create({ MemorySwappiness: 0 });
  expect(warnings).toEqual(["the kernel cannot enforce Resources.MemorySwappiness"]);
});

test.runIf(hasMountNamespaces).each([
  [
    ["name=seccomp,profile=default", "name=userns"],
    ["500033:600044", "500000:600000"],
  ],
  [["name=seccomp,profile=default"], ["33:44", "0:0"]],
])(
  "remaps the owner of secret and config files only when user namespaces are enabled (security options: %j, owners: %j)",
  async (SecurityOptions, owners) => {
    setInfo({ SecurityOptions, DockerRootDir: `${directory}/500000.600000` });
    await create();
    expect(mounted.map((path) => `${statSync(path).uid}:${statSync(path).gid}`)).toEqual(owners);
  },
);

test.runIf(hasMountNamespaces)("gives secrets and configs the container's SELinux label", async () => {
  const MountLabel = "system_u:object_r:container_file_t:s0:c1,c2";
  setInfo({ SecurityOptions: ["name=selinux"] });
  responses["/containers/c1/json"] = { MountLabel };
  await create();
  expect(execFileSync("stat", ["--format=%C", ...mounted], { encoding: "utf8" })).toBe(`${MountLabel}\n`.repeat(2));
});

test("reports an SELinux error when a file cannot be labeled", async () => {
  responses["/containers/c1/json"] = { MountLabel: "system_u:object_r:container_file_t:s0" };
  await expect(engine.relabel("c1", [`${directory}/absent`])).rejects.toThrow(/SELinux label .*absent/);
});
