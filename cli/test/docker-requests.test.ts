import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { omit } from "../../base/collections.ts";
import { docker, hasRecordedDockerCli } from "../../deploy/setup/docker-cli.ts";
import { variablesLabel } from "../../model/labels/stack.ts";
import type { StackDeployRequest } from "../../model/stack/api.ts";
import { type Flags, parseFlags } from "../flag.ts";
import { createFlags, updateFlags } from "../service/spec/flags.ts";
import { type CommandLine, commandLines } from "./command-lines.ts";
import { skein } from "./session.ts";
import { type RecordedRequest, type Stub, startStub } from "./stub.ts";
import type { Json } from "./stub-state.ts";

/*
 * docker-requests.json records the requests of docker 28.2.2 for each command line. Skein must send the same requests.
 * If docker CLI 28 is installed, the file is verified against it. Set REWRITE=1 to regenerate the file.
 */

const file = new URL("./docker-requests.json", import.meta.url);
const directory = fileURLToPath(new URL("./compose-files", import.meta.url));
const hasDocker = await hasRecordedDockerCli();
// The cast is safe, because this test writes the file.
const golden = JSON.parse(readFileSync(file, "utf8")) as Record<string, readonly RecordedRequest[]>;
const environment = { FROM_SHELL: "shell", HOME: "/home/user" };

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

test("has recorded requests for every command line", () => {
  expect(Object.keys(golden).sort()).toEqual(commandLines.map(({ name }) => name).sort());
});

/**
 * Flags that no recorded command line uses. Some of them only control waiting. For the rest, skein's request differs
 * from the docker CLI's. For example, the docker CLI drops the health check start interval.
 */
const unrecorded = {
  create: ["quiet", "timeout"],
  update: ["quiet", "timeout", "credential-spec", "health-start-interval"],
};

/**
 * Every flag must appear in a recorded command line. This ensures that the comparison with docker's requests detects
 * any flag that Skein accepts but does not implement.
 */
test.each([
  ["create", createFlags],
  ["update", updateFlags],
] as const)("has a recorded command line for every flag of `service %s`", (verb, flags: Flags) => {
  const lines = commandLines.filter(({ args }) => args[0] === "service" && args[1] === verb);
  const input = lines.flatMap(({ args }) => {
    const { values } = parseFlags(flags, args.slice(2), verb === "create");
    return Object.keys(values).filter((name) => values[name] !== flags[name]?.initial);
  });
  expect(Object.keys(flags).filter((name) => !input.includes(name))).toEqual(unrecorded[verb]);
});

test("`service update` sends the credential spec and the health check start interval", async () => {
  const run = (...args: readonly string[]) => skein(args, { host: stub.host });
  await run("service", "create", "--detach", "--no-resolve-image", "--name", "web", "nginx");
  const flags = ["--credential-spec", "config://key", "--health-start-interval", "6s"];
  expect(await run("service", "update", "--detach", ...flags, "web")).toMatchObject({ exitCode: 0, stderr: "" });
  const container = { Privileges: { CredentialSpec: { Config: "config1" } }, Healthcheck: { StartInterval: 6e9 } };
  expect(stub.writes().at(-1)?.body).toMatchObject({ TaskTemplate: { ContainerSpec: container } });
});

describe("skein matches docker's recorded requests", () => {
  test.each(commandLines.map((line) => [line.name, line] as const))("%s", async (name, line) => {
    const sent = await recordWrites(line, async (args) => {
      const outcome = await skein(args, { host: stub.host, directory, environment });
      expect(outcome).toMatchObject({ exitCode: 0 });
    });
    const recorded = golden[name] ?? [];
    if (line.args[0] === "stack" && line.args[1] === "deploy") expectSameObjects(sent, recorded);
    else expect(sent).toEqual(withoutSwarmDefaults([...(extraRequests[name] ?? []), ...recorded], line.args));
  });
});

/** Requests that only skein sends. Before it removes a stack, the leader checks what the removal would lose. */
const extraRequests: Record<string, readonly RecordedRequest[]> = {
  "stack rm": [{ call: "POST /skein/v1/stacks/counter/removal", body: undefined }],
};

/** docker fills in Swarm's order and failure action. Skein leaves them to the managers. */
function withoutSwarmDefaults(recorded: readonly RecordedRequest[], args: readonly string[]): unknown {
  const clean = (kind: string, { Order, FailureAction, ...config }: Json): Json => ({
    ...config,
    ...((Order !== "stop-first" || args.includes(`--${kind}-order`)) && { Order }),
    ...((FailureAction !== "pause" || args.includes(`--${kind}-failure-action`)) && { FailureAction }),
  });
  return JSON.parse(JSON.stringify(recorded), (key, value) => {
    const kind = /^(Update|Rollback)Config$/.exec(key)?.[1]?.toLowerCase();
    return kind === undefined || value === null ? value : clean(kind, value);
  });
}

describe.runIf(hasDocker)("docker still matches the recorded requests", () => {
  test.each(commandLines.map((line) => [line.name, line] as const))("%s", async (name, line) => {
    const sent = await recordWrites(line, async (args) => {
      const result = await runDocker(args);
      expect(result).toEqual({ status: 0, stderr: expect.any(String) });
    });
    if (process.env["REWRITE"] === "1") {
      golden[name] = sent;
      writeFileSync(file, `${JSON.stringify(golden, undefined, 1)}\n`);
    }
    expect(sent).toEqual(golden[name]);
  });
});

/** Skein sends a stack in one request, and the managers resolve the IDs. Docker sends a request for each object. */
function expectSameObjects(sent: readonly RecordedRequest[], recorded: readonly RecordedRequest[]): void {
  expect(sent.map(({ call }) => call)).toEqual([expect.stringMatching(/^POST \/skein\/v1\/stacks\/\w+\/deploy$/)]);
  const { Networks, Secrets, Configs, Services, Prune } = (sent[0]?.body ?? {}) as StackDeployRequest<Json, Json>; // Skein's request.
  const list = (kind: string): readonly unknown[] =>
    recorded
      .filter(({ call }) => call.startsWith(`POST /${kind}/`))
      .map(({ body }) =>
        JSON.parse(JSON.stringify(body, (key, value) => (/^(Secret|Config)ID$/.test(key) ? "" : value))),
      );
  // Docker omits the networks that already exist.
  expect(Networks).toEqual(expect.arrayContaining([...list("networks")]));
  for (const [kind, objects = []] of Object.entries({
    secrets: Secrets,
    configs: Configs,
    // Only Skein records the variables of the file.
    services: Services?.map(({ Spec }) => ({ ...Spec, Labels: omit(Spec.Labels, [variablesLabel]) })),
  })) {
    expect(objects).toHaveLength(list(kind).length);
    for (const object of list(kind)) expect(objects).toContainEqual(object);
  }
  expect(Prune).toBe(recorded.some(({ call }) => call.startsWith("DELETE")));
}

async function recordWrites(line: CommandLine, runLine: (args: readonly string[]) => Promise<void>) {
  for (const args of line.before ?? []) await runLine(args);
  stub.requests.length = 0;
  await runLine(line.args);
  return sortWrites(stub.writes()).map(stripCheckoutPath);
}

/**
 * Sorts the requests, because docker sends services, networks and environment variables in the random order of a Go
 * map.
 */
function sortWrites(writes: readonly RecordedRequest[]): readonly RecordedRequest[] {
  const key = (write: RecordedRequest): string =>
    `${rank(write.call)} ${write.call} ${JSON.stringify(getObjectName(write))}`;
  return [...writes].sort((left, right) => (key(left) < key(right) ? -1 : 1));
}

function rank(call: string): number {
  return ["networks", "secrets", "configs", "services"].findIndex((noun) => call.includes(`/${noun}`));
}

function getObjectName(write: RecordedRequest): unknown {
  return typeof write.body === "object" && write.body !== null && "Name" in write.body ? write.body["Name"] : "";
}

/** Removes the repository's path from the request, so that the request is the same on every host. */
function stripCheckoutPath(write: RecordedRequest): RecordedRequest {
  // The cast is safe, because the replacement does not change the type.
  return JSON.parse(JSON.stringify(write).replaceAll(directory, "/compose-files")) as RecordedRequest;
}

function runDocker(args: readonly string[]): Promise<{ status: number | null; stderr: string }> {
  const options = { cwd: directory, env: { ...environment, DOCKER_CONFIG: "/nonexistent" } };
  return new Promise((resolve) => {
    const child = execFile(docker, ["--host", stub.host, ...args], options, (_error, _stdout, stderr) => {
      resolve({ status: child.exitCode, stderr });
    });
  });
}
