import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { chooseEndpoint } from "./endpoint.ts";

const verified = { DOCKER_TLS_VERIFY: "1" };

test("defaults to TLS on port 2376 when TLS verification is enabled", () => {
  expect(chooseEndpoint("tcp://m1", {})).toEqual({ kind: "tcp", host: "m1", port: 2375, text: "tcp://m1" });
  expect(chooseEndpoint("tcp://m1", verified)).toMatchObject({ port: 2376, tls: expect.any(Function) });
  expect(chooseEndpoint("tcp://m1:99", {}, { tlsverify: true })).toMatchObject({ port: 99, tls: expect.any(Function) });
  expect(chooseEndpoint("tcp://m1", verified, { tlsverify: false })).not.toHaveProperty("tls");
  expect(chooseEndpoint("http://m1:80", verified)).not.toHaveProperty("tls");
  expect(chooseEndpoint("unix:///run/a.sock", verified)).not.toHaveProperty("tls");
});

test("sends a token only over TLS or to a loopback address", () => {
  const withToken = { SKEIN_TOKEN: "skein_1" };
  expect(() => chooseEndpoint("tcp://m1", withToken)).toThrow(/cannot send SKEIN_TOKEN to tcp:\/\/m1 without TLS: set/);
  expect(chooseEndpoint("tcp://m1", { ...withToken, ...verified })).toMatchObject({ token: "skein_1" });
  for (const host of ["localhost", "127.0.0.1", "[::1]"])
    expect(chooseEndpoint(`tcp://${host}`, withToken)).toMatchObject({ token: "skein_1" });
  expect(chooseEndpoint("unix:///run/a.sock", withToken)).not.toHaveProperty("token");
});

test("rejects --host together with --context", () => {
  expect(() => chooseEndpoint("tcp://m1", {}, { context: "shop" })).toThrow(/both --host and --context/);
});

describe("context selection without --context", () => {
  const own = "unix:///run/skein/skein.sock";
  const hosts = {
    shop: "tcp://m1:2376",
    bank: "tcp://m2:2376",
    desktop: "unix:///home/a/docker.sock",
    ssh: "ssh://m3",
  };
  let directory: string;
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), "skein-contexts-"));
    for (const [name, Host] of Object.entries(hosts)) {
      const meta = join(directory, "contexts", "meta", createHash("sha256").update(name).digest("hex"));
      mkdirSync(meta, { recursive: true });
      writeFileSync(join(meta, "meta.json"), JSON.stringify({ Endpoints: { docker: { Host } } }));
    }
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  function selectEndpoint(
    findCurrentSwarmContext: string,
    variables: Record<string, string>,
    isNode: boolean,
    context?: string,
  ): string {
    writeFileSync(join(directory, "config.json"), JSON.stringify({ currentContext: findCurrentSwarmContext }));
    return chooseEndpoint(undefined, { DOCKER_CONFIG: directory, ...variables }, { context }, () => isNode).text;
  }

  test("follows the docker CLI's precedence", () => {
    expect(selectEndpoint("shop", {}, false)).toBe(hosts.shop);
    expect(selectEndpoint("shop", { DOCKER_CONTEXT: "bank" }, false)).toBe(hosts.bank);
    expect(selectEndpoint("shop", { DOCKER_CONTEXT: "default" }, false)).toBe(own);
    expect(selectEndpoint("shop", { DOCKER_CONTEXT: "bank", DOCKER_HOST: "tcp://m9" }, false)).toBe("tcp://m9");
    expect(selectEndpoint("shop", { SKEIN_HOST: "tcp://m9" }, false)).toBe("tcp://m9");
    expect(selectEndpoint("shop", {}, false, "default")).toBe(own);
  });

  test("prefers the local skeind unless DOCKER_CONTEXT is set", () => {
    expect(selectEndpoint("shop", {}, true)).toBe(own);
    expect(selectEndpoint("shop", { DOCKER_CONTEXT: "bank" }, true)).toBe(hosts.bank);
    expect(() => selectEndpoint("shop", { DOCKER_CONTEXT: "gone" }, true)).toThrow('docker context "gone" not found');
  });

  test("uses an SSH context on a host that is not a node", () => {
    expect(selectEndpoint("ssh", {}, false)).toBe(hosts.ssh);
  });

  test("ignores a Docker context that is invalid or that points to a Docker Engine", () => {
    for (const name of ["desktop", "ssh"]) expect(selectEndpoint("", { DOCKER_CONTEXT: name }, true)).toBe(own);
    for (const name of ["desktop", "gone", ""]) expect(selectEndpoint(name, {}, false)).toBe(own);
    writeFileSync(join(directory, "config.json"), "{");
    expect(chooseEndpoint(undefined, { DOCKER_CONFIG: directory }, {}, () => false).text).toBe(own);
  });
});
