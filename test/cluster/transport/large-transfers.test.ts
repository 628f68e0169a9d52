import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, request } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { skein } from "../../../cli/test/session.ts";
import { proxyRequest } from "../../../dashboard/server/api-proxy.ts";
import { dial } from "../../../manager/api/test/dial.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import type { LiveLine } from "../../../model/api/live.ts";
import { limits } from "../../../model/shared/limit.ts";
import { DockerEngine } from "../../../worker/engine/docker/client.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { mixedText, rechunk, startRechunkProxy } from "../harness/rechunk.ts";

/*
 * Sends large inputs through each interface, using the real client and the real server. The inputs are split into
 * chunks at arbitrary points. The tests share one cluster, in which m1 is the leader and w1 runs the task of the
 * service "web". Clients call the follower m2 through a proxy that splits the stream.
 */

const cluster = new TestCluster();
const engines = { follower: new FakeEngine(), worker: new FakeEngine() };
let leader: TestNode;
let follower: TestNode;
let worker: TestNode;
let proxy: Awaited<ReturnType<typeof startRechunkProxy>>;
let container: string;

beforeAll(async () => {
  [leader, follower, worker] = [await cluster.start("m1"), await cluster.start("m2"), await cluster.start("w1")];
  const started = await leader.request("POST", "/swarm/init", {});
  expect(started.status, JSON.stringify(started.body)).toBe(200);
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  await follower.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken: JoinTokens.Manager });
  await worker.request("POST", "/swarm/join", { RemoteAddrs: [leader.address], JoinToken: JoinTokens.Worker });
  engines.follower.replyTo = () => ({ status: 404, value: { message: "No such container" } });
  await engines.follower.listen(follower.engineSocket);
  await engines.worker.listen(worker.engineSocket);
  proxy = await startRechunkProxy(follower.socket);
  const TaskTemplate = { ContainerSpec: { Image: "busybox" }, Placement: { Constraints: ["node.role==worker"] } };
  await leader.request("POST", "/services/create", { Name: "web", TaskTemplate });
  const task = await until("a running task", async () => {
    const [found] = (await leader.request("GET", "/tasks")).body;
    return found?.Status.State === "running" && found;
  });
  container = `web.1.${task.ID}`;
});

afterEach(({ task }) => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  if (task.result?.state === "fail") process.stderr.write(cluster.logs.slice(-5_000));
});

afterAll(async () => {
  proxy.close();
  await Promise.all([engines.follower.close(), engines.worker.close()]);
  await cluster.close();
});

const cli = (...words: readonly string[]) =>
  skein(words, { host: `unix://${proxy.path}`, directory: cluster.directory });

/** Large values are compared by digest, so that a failure does not print megabytes. */
const digest = (value: string | Uint8Array): string => createHash("sha256").update(value).digest("hex");

function open(
  socketPath: string,
  path: string,
  upload?: { method: string; body: Uint8Array },
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { "content-type": "application/json" };
    const sent = request({ socketPath, path, method: upload?.method, headers, agent: false }, resolve);
    onTestFinished(() => void sent.destroy());
    sent.on("error", reject).end(upload?.body);
  });
}

/**
 * Runs `work`, and returns the largest number of JSON characters that were serialized in a single event loop iteration.
 * The count covers all nodes, because they all run in this process.
 */
async function peakJsonPerIteration(work: () => Promise<unknown>): Promise<number> {
  const { stringify } = JSON;
  let [current, peak] = [0, 0];
  JSON.stringify = ((...given: Parameters<typeof stringify>) => {
    const result = stringify(...given);
    current += result?.length ?? 0;
    peak = Math.max(peak, current);
    return result;
  }) as typeof stringify; // The cast is safe, because the wrapper supports every overload.
  const reset = (): void => {
    current = 0;
    next = setImmediate(reset);
  };
  let next = setImmediate(reset);
  try {
    await work();
  } finally {
    JSON.stringify = stringify;
    clearImmediate(next);
  }
  return peak;
}

test("the CLI manages a service near the size limit through a follower", async () => {
  const value = mixedText(100_000);
  const labels = Array.from({ length: 9 }, (_, at) => ["--label", `l${at}=${value}`]).flat();
  const flags = ["--detach", "--no-resolve-image"];
  expect(await cli("service", "create", ...flags, "--name=large", "--replicas=0", ...labels, "busybox")).toMatchObject({
    exitCode: 0,
  });
  expect(await cli("service", "update", ...flags, "--env-add", `A=${value}`, "large")).toMatchObject({ exitCode: 0 });
  const [{ Spec, PreviousSpec }] = JSON.parse((await cli("service", "inspect", "large")).stdout);
  const values = [
    Spec.Labels.l0,
    Spec.Labels.l8,
    PreviousSpec.Labels.l4,
    Spec.TaskTemplate.ContainerSpec.Env[0].slice(2),
  ];
  expect(values.map(digest)).toEqual(values.map(() => digest(value)));
  expect(await cli("service", "rm", "large")).toMatchObject({ exitCode: 0 });
});

test("the CLI prints the limit when a request is too large", async () => {
  const path = join(cluster.directory, "huge.env");
  const variables = (count: number) =>
    Array.from({ length: count }, (_, at) => `V${at}=${"x".repeat(100_000)}\n`).join("");
  const create = () =>
    skein(["service", "create", "-d", "--no-resolve-image", "--env-file", path, "--env-file", `${path}.2`, "busybox"], {
      host: `unix://${follower.socket}`,
    });
  writeFileSync(path, variables(20));
  writeFileSync(`${path}.2`, "");
  expect((await create()).stderr).toContain(`service spec exceeds the limit of ${limits.serviceSpecBytesMax} bytes`);
  writeFileSync(path, variables(90));
  writeFileSync(`${path}.2`, variables(90).replaceAll("V", "W"));
  expect((await create()).stderr).toContain(`request body is too large: the limit is ${limits.requestBytesMax} bytes`);
});

test("a follower forwards a maximum-size request to the leader", async () => {
  const spec = JSON.stringify({ Name: "padded", Data: "eA==", Labels: { text: mixedText(1_000) } });
  const body = Buffer.alloc(limits.requestBytesMax, " ");
  body.write(spec, body.length - Buffer.byteLength(spec));
  expect((await open(follower.socket, "/secrets/create", { method: "POST", body })).statusCode).toBe(201);
  expect((await leader.request("GET", "/secrets/padded")).body.Spec.Labels.text).toBe(mixedText(1_000));
});

test("large lists are serialized in pieces, across many event loop iterations", async () => {
  const Data = randomBytes(400_000).toString("base64");
  const note = mixedText(400_000);
  for (let at = 0; at < 10; at += 1) {
    await leader.request("POST", "/configs/create", { Name: `c${at}`, Data });
    const TaskTemplate = {
      ContainerSpec: { Image: "busybox", Labels: { note } },
      Placement: { Constraints: ["node.id==none"] },
    };
    await leader.request("POST", "/services/create", {
      Name: `s${at}`,
      TaskTemplate,
      Mode: { Replicated: { Replicas: 2 } },
    });
  }
  const batchMax = limits.listBatchLengthMax + Data.length + 100_000;
  for (const { socket } of [leader, follower]) {
    for (const [path, count] of [
      ["/configs", 10],
      ["/services?status=true", 11],
      ["/tasks", 21],
    ] as const) {
      let body = "";
      const peak = await peakJsonPerIteration(async () => {
        body = await text(await open(socket, path));
      });
      expect(body.length).toBeGreaterThan(batchMax);
      expect(peak, path).toBeLessThan(batchMax);
      expect(JSON.parse(body), path).toHaveLength(count);
    }
  }
  // Forward the read to the leader explicitly, as a follower does when it lags behind.
  const signal = AbortSignal.timeout(20_000);
  const access = await follower.node.access(signal);
  const forwarded = { method: "GET", path: "/configs", headers: {}, body: new Uint8Array() };
  const { body } = access.kind === "follower" ? await access.forward(forwarded, signal) : expect.unreachable();
  const configs = JSON.parse(await text(Readable.from(body)));
  expect(configs.map(({ Spec }: { Spec: { Data: string } }) => digest(Spec.Data))).toEqual(
    Array(10).fill(digest(Data)),
  );
  expect((await cli("config", "ls", "-q")).stdout.trim().split("\n")).toHaveLength(10);
});

/**
 * Routes the dashboard's `fetch` calls to the follower through the dashboard proxy, and splits the responses into
 * arbitrary chunks.
 */
async function openDashboard(): Promise<void> {
  const server = createServer((sent, response) =>
    proxyRequest(sent, response, { connect: () => connect(proxy.path), headers: {} }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo; // The cast is safe, because the server listens on TCP.
  const { fetch } = globalThis;
  vi.stubGlobal("localStorage", { getItem: () => null });
  vi.stubGlobal("fetch", async (path: string, options: RequestInit) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, options);
    return new Response(ReadableStream.from(rechunk(response.body ?? [])), response);
  });
}

/** Import dynamically, because the dashboard UI is a separate TypeScript project that needs browser types. */
const importFromDashboard = (name: string) => import(join(import.meta.dirname, "../../../dashboard/ui/src/data", name));

test("the dashboard reads a live stream whose objects are too large for one JSON line", async () => {
  await leader.request("POST", "/services/create", {
    Name: "many",
    TaskTemplate: { ContainerSpec: { Image: "busybox" }, Placement: { Constraints: ["node.id==none"] } },
    Mode: { Replicated: { Replicas: 1_200 } },
  });
  const { ID, Version, Spec } = (await leader.request("GET", `/nodes/${worker.node.state().nodeId}`)).body;
  await follower.request("POST", `/nodes/${ID}/update?version=${Version.Index}`, {
    ...Spec,
    Labels: { note: mixedText(60_000) },
  });
  await follower.request("GET", "/nodes"); // This read returns only after the follower has applied the update.
  await openDashboard();
  const { readJsonLines } = await importFromDashboard("api.ts");
  const lines: LiveLine[] = [];
  for await (const more of readJsonLines(await fetch("/api/skein/v1/live"))) {
    lines.push(...more);
    if (lines.some(({ kind }) => kind === "complete")) break;
  }
  const putIn = (table: string) =>
    lines.flatMap((line) => (line.kind === "rows" && line.table === table ? [line.put] : []));
  expect(putIn("task").flat().length).toBeGreaterThan(1_200);
  expect(Math.max(...putIn("task").map(({ length }) => length))).toBe(limits.listBatchRowsMax);
  expect(
    putIn("node")
      .flat()
      .some((node) => "labels" in node && node.labels["note"] === mixedText(60_000)),
  ).toBe(true);
  await leader.request("DELETE", "/services/many");
});

/**
 * Makes the worker read its task's log with the real engine client. A fake server sends the given payloads as Docker
 * log frames.
 */
async function serveLog(payloads: readonly Uint8Array[]): Promise<void> {
  const frames = payloads.map((payload) => {
    const frame = Buffer.concat([
      Buffer.of(1, 0, 0, 0, 0, 0, 0, 0),
      Buffer.from("2026-01-02T03:04:05.000000000Z "),
      payload,
    ]);
    frame.writeUInt32BE(frame.length - 8, 4);
    return frame;
  });
  const inspected = {
    Id: "c",
    Name: "/c",
    Config: { Labels: {} },
    State: { Status: "running" },
    NetworkSettings: {},
    HostConfig: {},
  };
  const server = createServer(({ url = "" }, response) => {
    response.setHeader("api-version", "1.41");
    if (url.includes("/logs")) Readable.from(rechunk([Buffer.concat(frames)])).pipe(response);
    else response.end(JSON.stringify(inspected));
  });
  const path = join(cluster.directory, `${randomBytes(4).toString("hex")}.sock`);
  await once(server.listen(path), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const engine = new DockerEngine(path);
  vi.spyOn(worker.engine, "logs").mockImplementation((...given) => engine.logs(...given));
}

test("the CLI prints a log line that exceeds the gRPC message limit", async () => {
  const line = `${mixedText(9_000_000)}\n`;
  await serveLog([Buffer.from(line), Buffer.from("end\n")]);
  const { stdout, stderr } = await cli("service", "logs", "--raw", "web");
  expect({ stderr, stdout: digest(stdout) }).toEqual({ stderr: "", stdout: digest(`${line}end\n`) });
});

test("multi-byte characters stay intact when the engine splits a long log line", async () => {
  const line = mixedText(160_000);
  const bytes = Buffer.from(`${line}\n`);
  await serveLog(Array.from({ length: 10 }, (_, at) => bytes.subarray(at * 16_384, (at + 1) * 16_384)));
  expect(digest((await cli("service", "logs", "--raw", "web")).stdout)).toBe(digest(bytes));
  await openDashboard();
  const { readLogs } = await importFromDashboard("log-stream.ts");
  const query = { path: "/services/web", stream: "all", follow: true, tail: 500 };
  let output = "";
  for await (const lines of readLogs(query, AbortSignal.timeout(20_000))) {
    for (const part of lines) output += part.text;
    if (output.length >= line.length) break;
  }
  expect(digest(output)).toBe(digest(line));
});

test("an engine channel carries large streams unchanged", async () => {
  const archive = mixedText(2_000_000);
  const copied = await open(proxy.path, `/containers/${container}/archive`, {
    method: "PUT",
    body: Buffer.from(archive),
  });
  expect(digest(JSON.parse((await buffer(copied)).toString()).body)).toBe(digest(archive));

  const input = mixedText(1_000_000);
  const session = await dial(
    proxy.path,
    `POST /containers/${container}/attach HTTP/1.1\r\nUpgrade: tcp\r\nConnection: Upgrade\r\n\r\n`,
  );
  await session.until("body:;");
  session.end(input);
  await session.ended;
  expect(digest(session.text().split("body:;")[1] ?? "")).toBe(digest(`${input}after the end`));
});

test("swarm events and engine events are never mixed within one line", async () => {
  const event = Buffer.from(`${JSON.stringify({ Type: "container", note: mixedText(1_000_000) })}\n`);
  const { promise, resolve } = Promise.withResolvers<NodeJS.WritableStream>();
  engines.follower.onEvents = resolve;
  const response = await open(proxy.path, "/v1.41/events");
  const engine = await promise;
  engine.write(event.subarray(0, 500_001));
  await leader.request("POST", "/secrets/create", { Name: "between", Data: "eA==" });
  await once(response, "readable");
  engine.end(event.subarray(500_001));
  const events = (await text(response))
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(events.map(({ Type }) => Type).slice(-2)).toEqual(["secret", "container"]);
  expect(digest(events.at(-1).note)).toBe(digest(mixedText(1_000_000)));
});

test("enforces the size limit on a joining node's description", async () => {
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  const joiner = await cluster.start("w2");
  const info = await joiner.engine.info();
  const joinWith = (count: number) => {
    const labels = Object.fromEntries(Array.from({ length: count }, (_, at) => [`l${at}`, mixedText(1_000)]));
    vi.spyOn(joiner.engine, "info").mockResolvedValue({ ...info, labels });
    return joiner.request("POST", "/swarm/join", { RemoteAddrs: [follower.address], JoinToken: JoinTokens.Worker });
  };
  expect((await joinWith(200)).body.message).toContain(`at most ${limits.descriptionBytesMax} are allowed`);
  expect((await joinWith(55)).status).toBe(200);
  const { Description } = (await leader.request("GET", `/nodes/${joiner.node.state().nodeId}`)).body;
  expect(Description.Engine.Labels.l54).toBe(mixedText(1_000));
});
