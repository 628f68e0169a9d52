import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { ForwardedRequest, SwarmEvent } from "../backend.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

const web = sample.service("aaa1aaaaaaaaaaaaaaaaaaaaa", sample.spec("web"));

describe("events", () => {
  /** Opens the event stream. Also returns the fake engine's response, to which the test can write engine events. */
  async function watch(
    query = "",
  ): Promise<{ readonly lines: AsyncIterator<unknown>; readonly engine: ServerResponse }> {
    const opened = new Promise<ServerResponse>((resolve) => {
      endpoint.engine.onEvents = resolve;
    });
    const reply = await endpoint.open("GET", `/v1.50/events${query}`);
    expect(reply.statusCode).toBe(200);
    return { lines: jsonLines(reply), engine: await opened };
  }

  test("merges engine events and swarm events into one stream", async () => {
    const { lines, engine } = await watch();
    engine.write('{"Type":"container","Action":"start"}\n{"Type":"con');
    expect((await lines.next()).value).toEqual({ Type: "container", Action: "start" });
    endpoint.manager.emitChange({ change: { table: "service", id: web.id, row: web }, at: sample.at });
    expect((await lines.next()).value).toEqual({
      Type: "service",
      Action: "create",
      Actor: { ID: web.id, Attributes: { name: "web" } },
      scope: "swarm",
      time: Math.floor(sample.at / 1000),
      timeNano: sample.at * 1_000_000,
    });
    engine.write('tainer","Action":"die"}\n');
    expect((await lines.next()).value).toEqual({ Type: "container", Action: "die" });
    engine.end();
    expect((await lines.next()).done).toBe(true);
  });

  test("applies the request's filters to events", async () => {
    const filters = { type: ["service"], event: { remove: true } };
    const { lines, engine } = await watch(`?filters=${encodeURIComponent(JSON.stringify(filters))}`);
    endpoint.manager.emitChange({ change: { table: "service", id: web.id, row: web }, at: sample.at });
    endpoint.manager.emitChange({
      change: { table: "secret", id: "x" },
      before: sample.secret("x", "s"),
      at: sample.at,
    });
    endpoint.manager.emitChange({ change: { table: "service", id: web.id }, before: web, at: sample.at });
    expect((await lines.next()).value).toMatchObject({
      Type: "service",
      Action: "remove",
      Actor: { Attributes: { name: "web" } },
    });
    engine.end();
  });

  const events = [-2_000, -1_000, 0].map((age) => ({
    Type: "service",
    Action: "update",
    Actor: { ID: web.id, Attributes: { name: `${age}` } },
    scope: "swarm",
    time: Math.floor((sample.at + age) / 1_000),
    timeNano: (sample.at + age) * 1_000_000,
  })) satisfies readonly object[] as readonly SwarmEvent[]; // The cast is needed because the compiler widens these literals to string.
  const seconds = (at: number): string => `${(at / 1_000).toFixed(3)}000000`;

  test("replays missed events before new events", async () => {
    endpoint.manager.events = events;
    const { lines, engine } = await watch(`?since=${seconds(sample.at - 1_000)}`);
    expect([(await lines.next()).value, (await lines.next()).value]).toEqual(events.slice(1));
    endpoint.manager.emitChange({ change: { table: "service", id: web.id, row: web }, at: sample.at });
    expect((await lines.next()).value).toMatchObject({ Action: "create" });
    engine.end();
  });

  test("merges events in chronological order when `until` is in the past", async () => {
    endpoint.manager.events = events;
    const own = { Type: "container", Action: "die", timeNano: (sample.at - 1_500) * 1_000_000 };
    endpoint.engine.onEvents = (response) => {
      expect(response.req.headers.accept).toBeUndefined();
      response.end(`${JSON.stringify(own)}\n`);
    };
    const headers = { accept: "application/json-seq" };
    const reply = await endpoint.open("GET", `/events?until=${seconds(sample.at - 1)}`, { headers });
    const shown = (await getBytes(reply)).toString().trim().split("\n");
    expect(shown.map((line): unknown => JSON.parse(line.replace("\u001e", "")))).toEqual([events[0], own, events[1]]);
    expect((await endpoint.get("/events?until=yesterday")).status).toBe(400);
  });

  test("resumes from the last event after a leader change", async () => {
    const requested: string[] = [];
    const again = new Promise<void>((resolve) => {
      const forward = async ({ path }: ForwardedRequest) => {
        if (requested.push(path) === 2) resolve();
        const [event] = requested.length === 1 ? events : [];
        return {
          status: 200,
          headers: {},
          body: Readable.from(event ? [Buffer.from(`${JSON.stringify(event)}\n`)] : []),
        };
      };
      endpoint.node.route = () => ({ kind: "follower", forward, rows: async () => undefined });
    });
    const { lines, engine } = await watch("?since=1");
    expect((await lines.next()).value).toEqual(events[0]);
    await again;
    const since = ((sample.at - 2_000 + 1) / 1_000).toFixed(3);
    expect(requested).toEqual(["/v1.50/events?since=1", `/v1.50/events?since=${since}`]);
    engine.end();
  });

  test("stops watching events when the client disconnects", async () => {
    const reply = await endpoint.open("GET", "/events");
    expect(endpoint.manager.watchers).toBe(1);
    reply.destroy();
    await expect.poll(() => endpoint.manager.watchers).toBe(0);
  });
});

describe("logs", () => {
  const line = {
    kind: "line",
    nodeId: asId<"node">("n1"),
    serviceId: asId<"service">("s1"),
    taskId: asId<"task">("t1"),
    timestamp: "2026-01-02T03:04:05.000000001Z",
  } as const;

  beforeEach(() => {
    endpoint.manager.put("service", web);
    endpoint.manager.put("task", sample.task("taskonetaskonetaskonetask", web));
    endpoint.manager.logRecords = [
      { ...line, stream: "stdout", text: Buffer.from("out\n") },
      { ...line, stream: "stderr", text: Buffer.from("err\n") },
      { kind: "error", message: "warning: incomplete log stream" },
    ];
  });

  test("frames each log line with a stream number and a length", async () => {
    const reply = await endpoint.open("GET", "/v1.42/services/web/logs?stdout=1&stderr=1&tail=5&since=1767323045.5");
    expect(reply.headers["content-type"]).toBe("application/vnd.docker.multiplexed-stream");
    expect(getFrames(await getBytes(reply))).toEqual([
      [1, "out\n"],
      [2, "err\n"],
      [3, "Error grabbing logs: warning: incomplete log stream\n"],
    ]);
    expect(endpoint.manager.logRequests).toEqual([
      {
        target: { kind: "service", id: web.id },
        follow: false,
        stdout: true,
        stderr: true,
        tail: "5",
        since: "1767323045.5",
      },
    ]);
  });

  test("puts the timestamp before the details and the text", async () => {
    const reply = await endpoint.open("GET", "/tasks/taskone/logs?stdout=true&timestamps=1&details=1");
    const [first] = getFrames(await getBytes(reply));
    const details = "com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s1,com.docker.swarm.task.id=t1";
    expect(first).toEqual([1, `2026-01-02T03:04:05.000000001Z ${details} out\n`]);
    expect(endpoint.manager.logRequests).toMatchObject([
      { target: { kind: "task", id: "taskonetaskonetaskonetask" }, tail: "all", since: "" },
    ]);
  });

  test("ends the log at the `until` time, and treats `until=0` as no limit", async () => {
    for (const until of ["1767323045.5", "0"])
      await getBytes(await endpoint.open("GET", `/services/web/logs?stdout=1&until=${until}`));
    expect(endpoint.manager.logRequests.map(({ until }) => until)).toEqual(["1767323045.5", undefined]);
  });

  test("uses the older content type before API 1.42", async () => {
    const reply = await endpoint.open("GET", "/v1.41/services/web/logs?stdout=1");
    expect(reply.headers["content-type"]).toBe("application/vnd.docker.raw-stream");
    expect(getFrames(await getBytes(reply))[0]).toEqual([1, "out\n"]);
  });

  test("does not add frame headers to the logs of a TTY", async () => {
    const spec = sample.spec("tty", {
      TaskTemplate: { ...web.spec.TaskTemplate, ContainerSpec: { Image: "a", TTY: true } },
    });
    endpoint.manager.put("service", sample.service("bbb1aaaaaaaaaaaaaaaaaaaaa", spec));
    const reply = await endpoint.open("GET", "/v1.50/services/tty/logs?stdout=1");
    expect(reply.headers["content-type"]).toBe("application/vnd.docker.raw-stream");
    expect((await getBytes(reply)).toString()).toMatch(/^out\nerr\n/);
  });

  test.each([
    ["", "Bad parameters: you must choose at least one stream"],
    ["stdout=1&tail=some", 'tail value must be a positive integer or "all"'],
    ["stdout=1&since=yesterday", 'invalid value for "since": yesterday'],
    ["stdout=1&until=noon", 'invalid value for "until": noon'],
    ["stdout=1&until=5&follow=1", '"until" cannot be combined with "follow": remove one of the two options'],
  ])("rejects the query %j", async (query, message) => {
    expect(await endpoint.get(`/services/web/logs?${query}`)).toMatchObject({ status: 400, value: { message } });
  });

  test("sends the response headers before the first line when following logs", async () => {
    endpoint.manager.logRecords = [];
    const reply = await endpoint.open("GET", "/services/web/logs?stdout=1&follow=1");
    expect(reply.statusCode).toBe(200);
    const gone = endpoint.manager.waitForFollowerDisconnect();
    reply.destroy();
    await gone;
  });
});

async function* jsonLines(reply: IncomingMessage): AsyncGenerator<unknown> {
  let pending = "";
  for await (const part of reply.setEncoding("utf8")) {
    const lines = (pending + String(part)).split("\n");
    pending = lines.pop() ?? "";
    for (const text of lines) yield JSON.parse(text);
  }
}

async function getBytes(reply: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const part of reply) parts.push(Buffer.from(part as Uint8Array)); // The chunks are bytes because no encoding is set.
  return Buffer.concat(parts);
}

function getFrames(bytes: Buffer): [number, string][] {
  const frames: [number, string][] = [];
  for (let at = 0; at < bytes.length; ) {
    const end = at + 8 + bytes.readUInt32BE(at + 4);
    frames.push([bytes[at] ?? 0, bytes.subarray(at + 8, end).toString()]);
    at = end;
  }
  return frames;
}
