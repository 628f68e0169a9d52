import { readFileSync } from "node:fs";
import { type IncomingMessage, request as plainRequest, type RequestOptions } from "node:http";
import { connect } from "node:net";
import tls from "node:tls";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { Grant } from "../../model/cluster/access.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { type ClientFiles, openTlsRequest, RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

let endpoint: RemoteEndpoint;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
});
afterEach(async () => {
  vi.useRealTimers();
  await endpoint.stop();
});

interface Reply {
  readonly status: number;
  readonly text: string;
  readonly headers: IncomingMessage["headers"];
}

async function readResponse(reply: IncomingMessage): Promise<Reply> {
  const parts: Buffer[] = [];
  // The chunks are Buffers, because no encoding is set.
  for await (const part of reply) parts.push(Buffer.from(part as Uint8Array));
  return { status: reply.statusCode ?? 0, text: Buffer.concat(parts).toString(), headers: reply.headers };
}

function requestOverTls(
  port: number,
  path: string,
  options: tls.SecureContextOptions & RequestOptions = {},
): Promise<Reply> {
  return openTlsRequest({ ca: endpoint.root.certificate, port, path, ...options }).then(readResponse);
}

function requestWithoutTls(port: number, path: string, headers: Record<string, string> = {}): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const sent = plainRequest({ host: "127.0.0.1", port, path, headers, agent: false });
    sent.once("response", (reply) => resolve(readResponse(reply))).once("error", reject);
    sent.end();
  });
}

function clientCertificate({ cert, key }: ClientFiles): tls.SecureContextOptions {
  return { cert: readFileSync(cert), key: readFileSync(key) };
}

function bearer(token: string): { readonly headers: Record<string, string> } {
  return { headers: { authorization: `Bearer ${token}` } };
}

const hint = "`skein access grant`";

describe("over TLS", () => {
  test("gives a client with a certificate the permissions of the matching access grant", async () => {
    const port = await endpoint.listen({});
    const alice = endpoint.client("alice");
    endpoint.grant("alice", { kind: "key", digest: alice.digest }, { role: "view" });
    expect(await requestOverTls(port, "/services", clientCertificate(alice))).toMatchObject({
      status: 200,
      text: "[]\n",
    });
    const rejected = await requestOverTls(port, "/services/create", { method: "POST", ...clientCertificate(alice) });
    expect(rejected).toMatchObject({ status: 403, text: expect.stringContaining("alice has the role view") });
  });

  test("gives a client with a bearer token the permissions of the matching access grant", async () => {
    const port = await endpoint.listen({});
    endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
    const reply = await requestOverTls(port, "/images/json", bearer("skein_1"));
    expect(reply.status).toBe(200);
    expect(reply.text).toContain('"/images/json"');
    expect(reply.text).not.toContain("skein_1");
  });

  test("rejects clients without a valid certificate or token", async () => {
    const port = await endpoint.listen({});
    const unknownClient = endpoint.client("stranger");
    endpoint.grant("former", { kind: "token", digest: sha256("skein_2") }, { expiresAt: Date.UTC(2020, 0, 1) });
    endpoint.grant("ci", { kind: "key", digest: sha256("skein_1") });
    const rejected = [
      [await requestOverTls(port, "/_ping"), "a client certificate or bearer token is required"],
      [
        await requestOverTls(port, "/images/json", clientCertificate(unknownClient)),
        "the certificate is invalid or has been revoked",
      ],
      [await requestOverTls(port, "/services", bearer("skein_1")), "the token is invalid or has been revoked"],
      [await requestOverTls(port, "/services", bearer("skein_2")), "access for former expired at 2020-01-01"],
    ] as const;
    for (const [{ status, text, headers }, reason] of rejected) {
      expect({ status, ...headers }).toMatchObject({ status: 401, "www-authenticate": "Bearer", connection: "close" });
      const { message } = JSON.parse(text) as { message: string }; // The response body uses Docker's error format.
      expect(message).toContain(reason);
      expect(message).toContain(hint);
    }
    expect(endpoint.base.engine.requests).toEqual([]);
  });

  test("gives the admin role to a client whose certificate is signed by the `--tlscacert` CA", async () => {
    const companyCa = endpoint.client("company");
    const port = await endpoint.listen({ clientCa: companyCa.cert });
    const [bob, other] = [endpoint.client("bob", companyCa), endpoint.client("other")];
    expect(await requestOverTls(port, "/images/json", clientCertificate(bob))).toMatchObject({ status: 200 });
    await requestOverTls(port, "/secrets/create", { method: "POST", ...clientCertificate(bob) });
    expect(await requestOverTls(port, "/images/json", clientCertificate(other))).toMatchObject({ status: 401 });
    endpoint.node.swarm = { ...endpoint.node.swarm, hasLeader: false };
    expect(await requestOverTls(port, "/images/json", clientCertificate(bob))).toMatchObject({ status: 200 });
  });

  test("rejects a node certificate, even if --tlscacert is the swarm's root CA", async () => {
    const port = await endpoint.listen({ clientCa: `${endpoint.client("any").directory}/ca.pem` });
    const { certificate: cert, key } = endpoint.node.credentials ?? {};
    expect(await requestOverTls(port, "/services", { cert, key })).toMatchObject({ status: 401 });
  });

  test.each([
    ["NO_LEADER", "The swarm does not have a leader"],
    ["WORKER_ONLY", "cannot verify access, because this node is a worker: connect to a swarm manager"],
    ["NOT_MANAGER", "this node is not part of a swarm: connect to a swarm manager"],
  ] as const)("responds with 503 when the grant cannot be verified: %s", async (code, reason) => {
    const port = await endpoint.listen({});
    endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
    endpoint.node.swarm = { ...endpoint.node.swarm, hasLeader: false };
    endpoint.node.route = () => {
      throw new SkeinError(code, {});
    };
    const reply = await requestOverTls(port, "/images/json", bearer("skein_1"));
    expect(reply).toMatchObject({ status: 503, text: expect.stringContaining(reason) });
  });

  test("responds to a plain HTTP request with an error that says TLS is required", async () => {
    const reply = await requestWithoutTls(await endpoint.listen({}), "/_ping");
    expect(reply).toMatchObject({ status: 400, text: expect.stringContaining("requires TLS at this address") });
  });

  test("uses up-to-date cluster state when a follower checks an access grant", async () => {
    const port = await endpoint.listen({});
    const { manager } = endpoint.base;
    endpoint.node.route = () => ({
      kind: "follower",
      forward: () => Promise.reject(new SkeinError("NO_LEADER", {})),
      rows: async () => {
        if (manager.tables.grant.size > 0) return manager;
        endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
        return undefined;
      },
    });
    expect(await requestOverTls(port, "/images/json", bearer("skein_1"))).toMatchObject({ status: 200 });
  });

  test.each([
    ["with Upgrade", "POST /exec/e1/start", "Connection: Upgrade\r\nUpgrade: tcp\r\n", "101 UPGRADED"],
    ["without Upgrade, as old clients do", "POST /containers/c1/attach", "", "200 OK"],
  ])(
    "keeps streaming output after the client closes its side of a hijacked connection: %s",
    async (_, line, upgrade, status) => {
      const port = await endpoint.listen({});
      endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
      const socket = tls.connect({ host: "127.0.0.1", port, ca: endpoint.root.certificate, allowHalfOpen: true });
      const headers = `Host: x\r\n${upgrade}Authorization: Bearer skein_1\r\nContent-Length: 2`;
      socket.write(`${line} HTTP/1.1\r\n${headers}\r\n\r\n{}`);
      let text = "";
      for await (const part of socket) {
        text += String(part);
        if (text.endsWith("body:{};")) socket.end("input");
      }
      expect(text).toContain(status);
      expect(text).toMatch(/body:\{\};inputafter the end$/);
    },
  );
});

test("reports an error and suggests a fix when it cannot listen on the address", async () => {
  const port = await endpoint.listen({});
  const taken = `--host tcp://127.0.0.1:${port}: another process is listening on this port: stop it, or choose another port`;
  await expect(endpoint.listen({}, "127.0.0.1", port)).rejects.toThrow(taken);
  await expect(endpoint.listen({}, "203.0.113.7")).rejects.toThrow("the address is not assigned to this host");
});

describe("on loopback without TLS", () => {
  test("treats every client as an admin unless the client sends a bearer token", async () => {
    const port = await endpoint.listen();
    endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") }, { role: "view" });
    expect(await requestWithoutTls(port, "/images/search")).toMatchObject({ status: 200 });
    expect(await requestWithoutTls(port, "/images/search", bearer("skein_1").headers)).toMatchObject({ status: 403 });
    expect(await requestWithoutTls(port, "/images/search", bearer("skein_2").headers)).toMatchObject({ status: 401 });
  });

  test.each([
    ["from another site", { origin: "https://example.com" }],
    ["from a local file", { origin: "null" }],
    ["that loads the API as an image", { "sec-fetch-site": "cross-site" }],
    ["whose hostname resolves to this host", { host: "example.com:2375" }],
    ["whose hostname looks like an IP address", { host: "127.0.0.1.example.com" }],
  ])("requires a token for a request from a web page %s", async (_, headers) => {
    const port = await endpoint.listen();
    endpoint.grant("page", { kind: "token", digest: sha256("skein_1") });
    expect(await requestWithoutTls(port, "/images/json", headers)).toMatchObject({ status: 403 });
    expect(endpoint.base.engine.requests).toEqual([]);
    const known = await requestWithoutTls(port, "/images/json", { ...headers, ...bearer("skein_1").headers });
    expect(known.status).toBe(200);
  });

  test.each(["localhost:2375", "127.0.0.1", "[::1]:2375", "docker.localhost", "LOCALHOST", ""])(
    "accepts the local hostname %j",
    async (host) => {
      const port = await endpoint.listen();
      expect(await requestWithoutTls(port, "/images/json", { host })).toMatchObject({ status: 200 });
    },
  );
});

describe("when a grant becomes invalid", () => {
  interface OpenConnection {
    readonly port: number;
    readonly grant: Grant;
    /** Resolves when the connection is closed. */
    readonly cut: Promise<unknown>;
  }

  /** Sends a request whose connection stays open, either because the response is streamed or because of keep-alive. */
  async function openConnection(line = "GET /slow", more: Partial<Grant> = {}): Promise<OpenConnection> {
    const port = await endpoint.listen({});
    const grant = endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") }, more);
    const socket = tls.connect({ host: "127.0.0.1", port, ca: endpoint.root.certificate });
    const upgrade = line.startsWith("POST") ? "Connection: Upgrade\r\nUpgrade: tcp\r\n" : "";
    socket.write(`${line} HTTP/1.1\r\nHost: x\r\n${upgrade}Authorization: Bearer skein_1\r\n\r\n`);
    const cut = new Promise((resolve) => socket.once("close", resolve).on("error", () => undefined));
    await new Promise((resolve) => socket.once("data", resolve));
    return { port, grant, cut };
  }

  test.each(["GET /slow", "GET /services", "POST /exec/e1/start"])(
    "closes all of the caller's connections immediately on revocation: %s",
    async (line) => {
      const { port, grant, cut } = await openConnection(line);
      endpoint.revoke(grant);
      await cut;
      expect(await requestOverTls(port, "/services", bearer("skein_1"))).toMatchObject({ status: 401 });
    },
  );

  test("closes a connection that is shared by several callers when the grant of the first caller is revoked", async () => {
    const port = await endpoint.listen();
    const [first] = ["skein_1", "skein_2"].map((token) =>
      endpoint.grant(token, { kind: "token", digest: sha256(token) }),
    );
    const socket = connect({ host: "127.0.0.1", port }).resume();
    const cut = new Promise((resolve) => socket.once("close", resolve).on("error", () => undefined));
    const lineOf = (path: string, token: string) =>
      `GET ${path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${token}\r\n\r\n`;
    socket.write(lineOf("/slow", "skein_1") + lineOf("/images/json", "skein_2"));
    await expect
      .poll(() => endpoint.base.engine.requests)
      .toEqual(expect.arrayContaining(["GET /slow", "GET /images/json"]));
    if (first !== undefined) endpoint.revoke(first);
    await cut;
  });

  test("keeps the connections of other callers open when a grant is revoked", async () => {
    const { port, grant, cut } = await openConnection();
    endpoint.grant("other", { kind: "token", digest: sha256("skein_2") });
    const options = { ca: endpoint.root.certificate, port, path: "/slow", ...bearer("skein_2") };
    const other = (await openTlsRequest(options)).resume().on("error", () => undefined);
    endpoint.revoke(grant);
    await cut;
    expect(other.socket.destroyed).toBe(false);
  });

  test("closes a caller's connections when a Raft snapshot removes the grant", async () => {
    const { grant, cut } = await openConnection();
    endpoint.base.manager.tables.grant.delete(grant.id);
    for (const listener of endpoint.node.commitListeners) listener([]);
    await cut;
  });

  test("closes a caller's connections when the grant expires or cannot be verified", async () => {
    vi.useFakeTimers({ toFake: ["setInterval"] });
    const expiring = await openConnection("GET /slow", { expiresAt: Date.now() + 60_000 });
    endpoint.clock.now = () => Date.now() + 60_001;
    vi.advanceTimersByTime(1_000);
    await expiring.cut;

    const cutOff = await openConnection();
    endpoint.node.swarm = { ...endpoint.node.swarm, hasLeader: false };
    vi.advanceTimersByTime(1_000);
    endpoint.clock.monotonic = () => performance.now() + 15_001;
    vi.advanceTimersByTime(1_000);
    await cutOff.cut;
  });
});
