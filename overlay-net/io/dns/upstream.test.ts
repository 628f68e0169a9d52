import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, describe, expect, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { frameMessage } from "../../dns/frames.ts";
import { parseQuery } from "../../dns/message.ts";
import { NameserverHealth } from "../../dns/nameserver-order.ts";
import { run } from "../command.ts";
import { type DnsRequest, queryUpstream, type UpstreamOptions } from "./upstream.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-upstream-"));
afterAll(() => rmSync(directory, { recursive: true }));

const message = Buffer.from("00010100000100000000000001610000010001", "hex");
const response = Buffer.from("00018180000100000000000001610000010001", "hex");
const both = ["127.0.0.53", "127.0.0.9"];
const mismatchedResponses = [
  Buffer.from("00028180000100000000000001610000010001", "hex"), // A response with a different id.
  Buffer.from("00018180000100000000000001620000010001", "hex"), // A response for a different name.
  Buffer.from("0001", "hex"),
  message, // A query instead of a response.
];

describe.runIf(hasNetworkNamespaces)("in an isolated network namespace", () => {
  test.each([
    ["gets no response from an unreachable nameserver", "true", "nameserver 127.0.0.1", [], "none"],
    ["queries an IPv6 nameserver", "ip link set lo up", "nameserver ::1", ["::1"], "::1"],
    [
      "queries an IPv6 nameserver with a zone",
      "ip link set lo up && ip address add fe80::1/64 dev lo nodad",
      "nameserver fe80::1%lo",
      ["fe80::1%lo"],
      "fe80::1%lo",
    ],
    [
      "queries systemd-resolved's upstream servers before its stub",
      "ip link set lo up",
      "nameserver 127.0.0.53",
      both,
      "127.0.0.9",
    ],
    [
      "falls back to the stub when the upstream servers do not respond",
      "ip link set lo up",
      "nameserver 127.0.0.53",
      both.slice(0, 1),
      "127.0.0.53",
    ],
  ])("%s", async (_, setup, host, responders, from) => {
    const [resolvConf, systemd] = [join(directory, "host.conf"), join(directory, "systemd.conf")];
    writeFileSync(resolvConf, host);
    writeFileSync(systemd, "nameserver 127.0.0.9");
    const command = [
      process.execPath,
      fileURLToPath(new URL("../test/isolated-query.ts", import.meta.url)),
      resolvConf,
      systemd,
      ...responders,
    ];
    expect(await run(["unshare", "--net", "sh", "-c", `${setup} && exec "$@"`, "sh", ...command])).toBe(from);
  });
});

describe.runIf(hasNetworkNamespaces)("with multiple nameservers", () => {
  test.each([
    ["refuses", 5],
    ["fails", 2],
    ["returns NXDOMAIN", 3],
    ["returns FORMERR", 1],
  ])("tries the next nameserver when the first %s", async (_, code) => {
    const [first, second] = [
      await nameserver("127.0.0.76", () => errorResponse(code)),
      await nameserver("127.0.0.77", () => response),
    ];
    expect(await sendQuery(["127.0.0.76", "127.0.0.77"], "udp")).toEqual(response);
    // The client receives this error response if no nameserver returns a better response.
    expect(await sendQuery(["127.0.0.76"], "udp")).toEqual(errorResponse(code));
    for (const socket of [first, second]) socket.close();
  });

  test("moves an unresponsive nameserver to the end of the query order", async () => {
    const queried: string[] = [];
    const noted = (address: string, reply?: Buffer) =>
      nameserver(address, () => {
        queried.push(address);
        return reply;
      });
    const sockets = [await noted("127.0.0.76"), await noted("127.0.0.77", response)];
    const health = new NameserverHealth();
    for (let count = 0; count < 4; count += 1) {
      expect(await sendQuery(["127.0.0.76", "127.0.0.77"], "udp", { health })).toBeDefined();
    }
    expect(queried).toEqual([...Array(3).fill(["127.0.0.76", "127.0.0.77"]).flat(), "127.0.0.77"]);
    for (const socket of sockets) socket.close();
  });

  test("rereads resolv.conf for every query", async () => {
    const sockets = [
      await nameserver("127.0.0.76", () => errorResponse(5)),
      await nameserver("127.0.0.77", () => response),
    ];
    const health = new NameserverHealth();
    expect(await sendQuery(["127.0.0.76"], "udp", { health })).toEqual(errorResponse(5));
    expect(await sendQuery(["127.0.0.77"], "udp", { health })).toEqual(response);
    for (const socket of sockets) socket.close();
  });
});

test.runIf(hasNetworkNamespaces)("resends a lost datagram", async () => {
  let count = 0;
  const socket = await nameserver("127.0.0.78", () => (++count === 2 ? response : undefined));
  expect(await sendQuery("127.0.0.78", "udp")).toEqual(response);
  socket.close();
});

test.runIf(hasNetworkNamespaces)("falls back to UDP when a nameserver does not support TCP", async () => {
  const socket = await nameserver("127.0.0.79", () => response);
  expect(await sendQuery("127.0.0.79", "tcp")).toEqual(response);
  socket.close();
});

test.runIf(hasNetworkNamespaces)(
  "ignores responses that do not match the query or come from another sender",
  async () => {
    const [server, other] = [await listen("127.0.0.71"), await listen("127.0.0.72")];
    server.on("message", (_, { port, address }: RemoteInfo) => {
      other.send(response, port, address, () => {
        for (const reply of [...mismatchedResponses, Buffer.concat([response, Buffer.from("own")])])
          server.send(reply, port, address);
      });
    });
    expect(Buffer.from((await sendQuery("127.0.0.71", "udp")) ?? []).subarray(response.length)).toEqual(
      Buffer.from("own"),
    );
    for (const socket of [server, other]) socket.close();
  },
);

test.runIf(hasNetworkNamespaces)(
  "ignores TCP responses that do not match the query, however the stream is split",
  async () => {
    const server = createServer({ noDelay: true }, (stream) => {
      stream.on("close", () => server.close());
      stream.once("data", () => {
        for (const byte of Buffer.concat([...mismatchedResponses, response].map(frameMessage)))
          stream.write(Uint8Array.of(byte));
      });
    });
    server.listen(53, "127.0.0.73");
    await once(server, "listening");
    const closed = once(server, "close");
    expect(Buffer.from((await sendQuery("127.0.0.73", "tcp")) ?? [])).toEqual(response);
    await closed;
  },
);

test.runIf(hasNetworkNamespaces).each(["udp", "tcp"] as const)(
  "stops waiting and closes its sockets when aborted (%s)",
  async (protocol) => {
    const silent = await listen("127.0.0.74");
    const server = createServer().listen(53, "127.0.0.74");
    await once(server, "listening");
    const controller = new AbortController();
    const queried = sendQuery("127.0.0.74", protocol, { signal: controller.signal });
    await (protocol === "udp" ? once(silent, "message") : once(server, "connection"));
    controller.abort(new Error("aborted by the test"));
    await expect(queried).rejects.toThrow("aborted by the test");
    silent.close();
    server.close();
    // `server` closes only after all of its connections have closed.
    await Promise.all([once(silent, "close"), once(server, "close")]);
  },
);

function sendQuery(
  servers: string | readonly string[],
  protocol: DnsRequest["protocol"],
  { signal = new AbortController().signal, ...more }: Partial<UpstreamOptions> & { signal?: AbortSignal } = {},
) {
  const resolvConf = join(directory, "resolv.conf");
  writeFileSync(
    resolvConf,
    [servers]
      .flat()
      .map((server) => `nameserver ${server}\n`)
      .join(""),
  );
  const query = parseQuery(message);
  if (query === undefined) throw new Error("failed to parse the test query");
  return queryUpstream({ query, message, protocol }, { resolvConf, isSkeinResolver: () => false, ...more }, signal);
}

/** Returns a response with the given error code and no records. */
function errorResponse(code: number): Buffer {
  const reply = Buffer.from(response);
  reply[3] = 0x80 | code;
  return reply;
}

async function nameserver(address: string, reply: () => Buffer | undefined): Promise<Socket> {
  const socket = await listen(address);
  socket.on("message", (_, client: RemoteInfo) => {
    const sent = reply();
    if (sent !== undefined) socket.send(sent, client.port, client.address);
  });
  return socket;
}

async function listen(address: string): Promise<Socket> {
  const socket = createSocket("udp4").bind(53, address);
  await once(socket, "listening");
  return socket;
}
