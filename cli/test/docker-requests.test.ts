import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { type Flags, parseFlags } from "../flag.ts";
import { createFlags, updateFlags } from "../service/flags.ts";
import { type CommandLine, commandLines } from "./command-lines.ts";
import { skein } from "./session.ts";
import { type Recorded, type Stub, startStub } from "./stub.ts";

/*
 * docker-requests.json records the requests of docker 28.2.2 for each command line. Skein must send the same requests.
 * If the docker CLI is installed, the file is verified against it. Set REWRITE=1 to regenerate the file.
 */

const file = new URL("./docker-requests.json", import.meta.url);
const directory = fileURLToPath(new URL("./compose-files", import.meta.url));
const docker = "/usr/local/bin/docker";
const isDockerHere = existsSync(docker);
const golden = JSON.parse(readFileSync(file, "utf8")) as Record<string, readonly Recorded[]>; // This test writes the file.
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
 * Flags that only control waiting, and flags for which the docker CLI sends a different request (it drops the start
 * interval).
 */
const unrecorded = {
  create: ["quiet", "timeout"],
  update: ["quiet", "timeout", "credential-spec", "health-start-interval"],
};

/** Detects unimplemented flags, because docker's recorded request would have a field that Skein's request lacks. */
test.each([
  ["create", createFlags],
  ["update", updateFlags],
] as const)("covers every flag of service %s in a recorded command line", (verb, flags: Flags) => {
  const lines = commandLines.filter(({ words }) => words[0] === "service" && words[1] === verb);
  const given = lines.flatMap(({ words }) => {
    const { values } = parseFlags(flags, words.slice(2), verb === "create");
    return Object.keys(values).filter((name) => values[name] !== flags[name]?.initial);
  });
  expect(Object.keys(flags).filter((name) => !given.includes(name))).toEqual(unrecorded[verb]);
});

test("service update sends the credential spec and the health check start interval", async () => {
  const run = (...words: readonly string[]) => skein(words, { host: stub.host });
  await run("service", "create", "--detach", "--no-resolve-image", "--name", "web", "nginx");
  const flags = ["--credential-spec", "config://key", "--health-start-interval", "6s"];
  expect(await run("service", "update", "--detach", ...flags, "web")).toMatchObject({ exitCode: 0, stderr: "" });
  const container = { Privileges: { CredentialSpec: { Config: "config1" } }, Healthcheck: { StartInterval: 6e9 } };
  expect(stub.writes().at(-1)?.body).toMatchObject({ TaskTemplate: { ContainerSpec: container } });
});

describe("skein matches docker's recorded requests", () => {
  test.each(commandLines.map((line) => [line.name, line] as const))("%s", async (name, line) => {
    const sent = await writesOf(line, async (words) => {
      const outcome = await skein(words, { host: stub.host, directory, environment });
      expect(outcome).toMatchObject({ exitCode: 0 });
    });
    // Unlike docker, skein also prunes networks, secrets and configs: see cli/stack/redeploy.test.ts.
    const isPruned = ({ call }: Recorded): boolean =>
      line.words.includes("--prune") && /^DELETE \/(?:networks|secrets|configs)\//.test(call);
    expect(sent.filter((request) => !isPruned(request))).toEqual(golden[name]);
  });
});

describe.runIf(isDockerHere)("docker still matches the recorded requests", () => {
  test.each(commandLines.map((line) => [line.name, line] as const))("%s", async (name, line) => {
    const sent = await writesOf(line, async (words) => {
      const result = await spawned(words);
      expect(result).toEqual({ status: 0, stderr: expect.any(String) });
    });
    if (process.env["REWRITE"] === "1") {
      golden[name] = sent;
      writeFileSync(file, `${JSON.stringify(golden, undefined, 1)}\n`);
    }
    expect(sent).toEqual(golden[name]);
  });
});

async function writesOf(line: CommandLine, runLine: (words: readonly string[]) => Promise<void>) {
  for (const words of line.before ?? []) await runLine(words);
  stub.requests.length = 0;
  await runLine(line.words);
  return sorted(stub.writes()).map(portable);
}

/** Docker sends services, networks and environment lines in the random order of a Go map. */
function sorted(writes: readonly Recorded[]): readonly Recorded[] {
  const key = (write: Recorded): string => `${rank(write.call)} ${write.call} ${JSON.stringify(nameIn(write))}`;
  return [...writes].sort((left, right) => (key(left) < key(right) ? -1 : 1));
}

function rank(call: string): number {
  return ["networks", "secrets", "configs", "services"].findIndex((noun) => call.includes(`/${noun}`));
}

function nameIn(write: Recorded): unknown {
  return typeof write.body === "object" && write.body !== null && "Name" in write.body ? write.body["Name"] : "";
}

/** Removes this checkout's path from the request, so that it is the same on every host. */
function portable(write: Recorded): Recorded {
  return JSON.parse(JSON.stringify(write).replaceAll(directory, "/compose-files")) as Recorded; // The type is unchanged.
}

function spawned(words: readonly string[]): Promise<{ status: number | null; stderr: string }> {
  const options = { cwd: directory, env: { ...environment, DOCKER_CONFIG: "/nonexistent" } };
  return new Promise((resolve) => {
    const child = execFile(docker, ["--host", stub.host, ...words], options, (_error, _stdout, stderr) => {
      resolve({ status: child.exitCode, stderr });
    });
  });
}
