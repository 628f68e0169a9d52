import { execFile } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { docker, readMajorVersion } from "../../deploy/setup/docker-cli.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import type { Node } from "../../model/node/node.ts";
import { type Outcome, skein } from "../test/session.ts";
import { RemoteApiServer } from "./test/remote.ts";

let remote: RemoteApiServer;
let certDirectory: string;
beforeEach(async () => {
  remote = await RemoteApiServer.start();
  certDirectory = mkdtempSync(join(tmpdir(), "skein-access-"));
  remote.endpoint.manager.put("node", listeningManager(remote.host));
  remote.endpoint.manager.put("service", sample.service("serviceoneserviceoneservi", sample.spec("shop_web")));
});
afterEach(async () => {
  await remote.stop();
  rmSync(certDirectory, { recursive: true, force: true });
});

/** Returns a manager node that advertises the given remote API addresses. */
function listeningManager(hosts: string): Node {
  const node = sample.node("nodeonenodeonenodeonenode", "m1", { manager: { raftId: 1, address: "m1:2377" } });
  return {
    ...node,
    ...(node.description && { description: { ...node.description, engineLabels: { "skein.api": hosts } } }),
  };
}

/** Runs skein on a manager, through its local socket. */
function runOnManager(...args: readonly string[]): Promise<Outcome> {
  return skein(args, { host: `unix://${remote.endpoint.socketPath}`, directory: certDirectory, now: Date.now });
}

/** Runs skein as if on a remote host. The host has only the given files and environment variables. */
function runRemotely(variables: Readonly<Record<string, string>>, ...args: readonly string[]): Promise<Outcome> {
  return skein(args, {
    host: remote.host,
    directory: certDirectory,
    environment: { HOME: certDirectory, ...variables },
  });
}

/** Runs the stock docker CLI on the remote host. */
function runDockerRemotely(variables: Readonly<Record<string, string>>, args: readonly string[], input = "") {
  const env = { HOME: certDirectory, ...variables };
  return new Promise<Outcome>((resolve) => {
    const child = execFile(docker, args, { env, cwd: certDirectory }, (_error, stdout, stderr) => {
      resolve({ exitCode: child.exitCode ?? -1, stdout, stderr });
    });
    child.stdin?.end(input);
  });
}

const names = ["service", "ls", "--format", "{{.Name}}"];
const seen = { exitCode: 0, stdout: "shop_web\n", stderr: "" };

describe("certificate directory", () => {
  const variables = () => ({
    DOCKER_HOST: remote.host,
    DOCKER_TLS_VERIFY: "1",
    DOCKER_CERT_PATH: join(certDirectory, "alice"),
  });

  test("gives docker and skein remote access until the grant is revoked", async () => {
    const granted = await runOnManager("access", "grant", "alice", "--role", "deploy", "--expires", "90d");
    expect(granted).toMatchObject({ exitCode: 0, stderr: "" });
    expect(granted.stdout).toContain(`export DOCKER_HOST=${remote.host} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=~/alice`);
    expect(readdirSync(join(certDirectory, "alice")).toSorted()).toEqual(["ca.pem", "cert.pem", "key.pem"]);
    expect(await runRemotely(variables(), ...names)).toEqual(seen);
    if (existsSync(docker)) expect(await runDockerRemotely(variables(), names)).toEqual(seen);
    expect((await runRemotely(variables(), "access", "whoami")).stdout).toMatch(
      /^alice has the role deploy until \d{4}-/,
    );
    expect(await runOnManager("access", "revoke", "alice")).toEqual({ exitCode: 0, stdout: "alice\n", stderr: "" });
    expect(await runRemotely(variables(), ...names)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining("is invalid or has been revoked"),
    });
  });

  test("keeps the client's private key secret", async () => {
    await runOnManager("access", "grant", "alice", "--role", "view", "--expires", "1d12h", "-o", "new/certs");
    const read = (name: string): string => readFileSync(join(certDirectory, "new/certs", name), "utf8");
    expect(statSync(join(certDirectory, "new/certs/key.pem")).mode & 0o777).toBe(0o600);
    const certificate = new X509Certificate(read("cert.pem"));
    expect(certificate.subject).toBe("CN=alice");
    expect(certificate.verify(certificate.publicKey)).toBe(true);
    const hours = (certificate.validToDate.getTime() - certificate.validFromDate.getTime()) / 3_600_000;
    expect(hours).toBe(36);
    const digest = createHash("sha256")
      .update(certificate.publicKey.export({ type: "spki", format: "der" }))
      .digest("hex");
    expect([...remote.endpoint.manager.tables.grant.values()]).toMatchObject([{ credential: { kind: "key", digest } }]);
  });

  test("is not overwritten when it already contains credentials", async () => {
    await runOnManager("access", "grant", "alice", "--role", "view");
    const before = [...remote.endpoint.manager.tables.grant.values()];
    const again = await runOnManager("access", "grant", "alice", "--role", "deploy");
    expect(again).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("ca.pem already exists: remove it") });
    expect([...remote.endpoint.manager.tables.grant.values()]).toEqual(before);
    expect(await runRemotely(variables(), ...names)).toEqual(seen);
    const elsewhereToo = await runOnManager("access", "grant", "alice", "--role", "deploy", "-o", "other");
    expect(elsewhereToo).toMatchObject({ exitCode: 0, stderr: "there was one before\n" });
  });

  test("copies only the certificates from the --ca file into ca.pem", async () => {
    const grant = ["access", "grant", "alice", "--role", "view", "--ca", "own-ca.pem"];
    expect((await runOnManager(...grant)).stderr).toContain(`no PEM certificate found in ${certDirectory}/own-ca.pem`);
    const certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
    writeFileSync(
      join(certDirectory, "own-ca.pem"),
      `Größte CA\n${certificate}\n-----BEGIN PRIVATE KEY-----\nsecret\n`,
    );
    expect((await runOnManager(...grant)).exitCode).toBe(0);
    expect(readFileSync(join(certDirectory, "alice/ca.pem"), "utf8")).toBe(`${certificate}\n`);
  });

  test("is removed when the managers reject the grant", async () => {
    remote.endpoint.manager.submit = () => Promise.reject(new Error("no"));
    expect(await runOnManager("access", "grant", "alice", "--role", "view")).toMatchObject({ exitCode: 1 });
    expect(readdirSync(certDirectory)).toEqual([]);
  });
});

describe("docker context", () => {
  test.runIf(existsSync(docker))("works with both `docker` and `skein` after it is imported", async () => {
    const piped = await runOnManager("access", "grant", "alice", "--role", "view", "--context", "-");
    expect(piped).toMatchObject({ exitCode: 0, stderr: "alice has the role view.\n" });
    const imported = await runDockerRemotely({}, ["context", "import", "shop", "-"], piped.stdout);
    expect(imported).toMatchObject({ exitCode: 0 });
    expect(await runDockerRemotely({}, ["--context", "shop", ...names])).toEqual(seen);
    expect(
      await skein(["--context", "shop", ...names], { host: remote.host, environment: { HOME: certDirectory } }),
    ).toEqual(seen);
    await runOnManager("access", "grant", "bob", "--role", "view", "--context", "bob.tar");
    expect(await runDockerRemotely({}, ["context", "import", "bobs", "bob.tar"])).toMatchObject({ exitCode: 0 });
    expect(await runDockerRemotely({ DOCKER_CONTEXT: "bobs" }, names)).toEqual(seen);
  });

  test("reports the context name in the error when the context does not exist", async () => {
    const outcome = await skein(["--context", "shop", ...names], {
      host: remote.host,
      environment: { HOME: certDirectory },
    });
    expect(outcome.stderr).toBe('docker context "shop" not found: run `docker context ls` to list contexts\n');
  });
});

test("`access grant --token` prints a working token, and nothing else, on stdout", async () => {
  const { stdout, stderr } = await runOnManager("access", "grant", "ci", "--role", "view", "--token");
  expect(stdout).toMatch(/^skein_[0-9a-f]{64}\n$/);
  expect(stderr).toContain("skein swarm ca > ca.pem");
  const token = stdout.trim();
  expect(JSON.stringify([...remote.endpoint.manager.tables.grant.values()])).not.toContain(token);
  writeFileSync(join(certDirectory, "ca.pem"), (await runOnManager("swarm", "ca")).stdout);
  const variables = { DOCKER_HOST: remote.host, DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certDirectory };
  expect(await runRemotely({ ...variables, SKEIN_TOKEN: token }, ...names)).toEqual(seen);
  expect(await runRemotely(variables, ...names)).toMatchObject({ exitCode: 1 });
});

const withCustomHeaders = test.runIf((await readMajorVersion(docker)) > 27);
withCustomHeaders("accepts a token from the docker CLI's DOCKER_CUSTOM_HEADERS", async () => {
  const token = (await runOnManager("access", "grant", "docker-ci", "--role", "view", "--token")).stdout.trim();
  writeFileSync(join(certDirectory, "ca.pem"), (await runOnManager("swarm", "ca")).stdout);
  const variables = { DOCKER_HOST: remote.host, DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certDirectory };
  const custom = { ...variables, DOCKER_CUSTOM_HEADERS: `Authorization=Bearer ${token}` };
  expect(await runDockerRemotely(custom, names)).toEqual(seen);
});

describe("manager addresses for the client", () => {
  const grant = ["access", "grant", "alice", "--role", "view"];

  test("are read from the managers unless --host is given", async () => {
    remote.endpoint.manager.put("node", listeningManager("tcp://m1.example:2376,tcp://10.0.0.1:2376"));
    const result = await runOnManager(...grant);
    expect(result.stdout).toContain("DOCKER_HOST=tcp://m1.example:2376");
    expect(result.stdout).toContain("Other addresses: tcp://10.0.0.1:2376");
    const input = await runOnManager(...grant, "-o", "other", "--host", "tcp://swarm.example");
    expect(input.stdout).toContain("DOCKER_HOST=tcp://swarm.example:2376");
  });

  test("suggests enabling the remote API when no manager serves it", async () => {
    remote.endpoint.manager.put("node", listeningManager(""));
    const { exitCode, stderr } = await runOnManager(...grant);
    expect(exitCode).toBe(1);
    expect(stderr).toContain("start skeind on a manager with --host tcp://0.0.0.0:2376");
    expect(remote.endpoint.manager.tables.grant.size).toBe(0);
    expect(readdirSync(certDirectory)).toEqual([]);
  });
});

test.each([
  ["alice", "a role is required for alice: specify --role view, deploy or admin"],
  ["a/b --role view", 'invalid name "a/b"'],
  ["alice --role owner", 'invalid argument "owner" for "--role" flag: must be view, deploy or admin'],
  ["alice --role admin --stack shop", "--stack cannot be used with --role admin"],
  ["alice --role view --stack a,b", 'invalid argument "a,b" for "--stack" flag'],
  ["alice --role view --privileged", "--privileged can only be used with --role deploy"],
  [
    "alice --role view --expires 90",
    'invalid argument "90" for "--expires" flag: expected a duration such as 12h, 90d or 1d12h',
  ],
  ["alice --role view --expires -1h", 'for "--expires" flag'],
  ["alice --role view --host m1:2376", 'for "--host" flag: expected an address such as tcp://manager.example.com:2376'],
  ["alice --role view --token --context a.tar", "cannot specify both --token and --context"],
])("rejects `access grant` with invalid arguments: %s", async (args, message) => {
  const { exitCode, stderr } = await runOnManager("access", "grant", ...args.split(" "));
  expect({ exitCode, stderr }).toEqual({ exitCode: 125, stderr: expect.stringContaining(message) });
  expect(remote.endpoint.manager.tables.grant.size).toBe(0);
});

test("lists the role and expiry of each grant", async () => {
  await runOnManager(
    "access",
    "grant",
    "alice",
    "--role",
    "deploy",
    "--stack",
    "shop",
    "--stack",
    "blog",
    "--expires",
    "90d",
  );
  await runOnManager("access", "grant", "ci", "--role", "deploy", "--privileged", "--token");
  const { manager } = remote.endpoint;
  const [alice] = manager.tables.grant.values();
  if (alice !== undefined) manager.put("grant", { ...alice, expiresAt: sample.at });
  const { stdout } = await runOnManager("access", "ls");
  expect(stdout.split("\n").map((line) => line.split(/ {2,}/))).toEqual([
    ["NAME", "ROLE", "STACKS", "CREDENTIAL", "CREATED", "EXPIRES"],
    [
      "alice",
      "deploy",
      "shop,blog",
      "certificate",
      expect.stringContaining("ago"),
      expect.stringMatching(/^expired .* ago$/),
    ],
    ["ci", "deploy, privileged", "all", "token", expect.stringContaining("ago"), "never"],
    [""],
  ]);
});
