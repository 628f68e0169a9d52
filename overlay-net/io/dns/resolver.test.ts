import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, type Socket as Stream } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decode, encode, type Packet } from "dns-packet";
import fc from "fast-check";
import { afterAll, afterEach, beforeEach, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { FrameReader, frameMessage } from "../../dns/frames.ts";
import type { Zone } from "../../dns/zone.ts";
import { run } from "../command.ts";
import { Resolver } from "./resolver.ts";

/*
 * Tests the resolver with real sockets on the loopback interface, where each task has its own address. The upstream
 * nameserver is a mock.
 */

const directory = mkdtempSync(join(tmpdir(), "skein-resolver-"));
afterAll(() => rmSync(directory, { recursive: true }));

const [resolverAddress, upstream] = ["127.0.0.61", "127.0.0.62"];
const [task, neighbour, confined, unknownClient] = ["127.0.0.63", "127.0.0.64", "127.0.0.65", "127.0.0.66"];
const app = asId<"network">("n-app");
const makeTask = (gatewayAddress: string) => ({
  id: asId<"task">(gatewayAddress),
  gatewayAddress,
  networks: [app],
  confined: gatewayAddress === confined,
  hasNameservers: false,
});
const many = Array.from({ length: 1_000 }, (_, index) => `10.0.${index >> 8}.${index & 255}`);
const addresses = new Map([
  ["web", ["10.0.1.100"]],
  ["tasks.web", many],
  ["pair", ["10.0.1.2", "10.0.1.3"]],
]);
const zone: Zone = {
  self: resolverAddress,
  tasks: new Map([task, neighbour, confined].map((address) => [address, makeTask(address)])),
  networks: new Map([[app, { name: "app", addresses, pointers: new Map() }]]),
};

let resolver: Resolver;
let assigned: PromiseWithResolvers<Zone>;
let server: Socket;
let clients: (Socket | Stream)[];

beforeEach(async () => {
  if (!hasNetworkNamespaces) return;
  clients = [];
  assigned = Promise.withResolvers();
  const resolvConf = join(directory, "resolv.conf");
  writeFileSync(resolvConf, `nameserver ${upstream}\n`);
  const stubs = { isSkeinResolver: () => false, ready: () => Promise.resolve(), hasOtherEgress: () => false };
  resolver = new Resolver({ resolvConf, zone: () => assigned.promise, ...stubs });
  await resolver.listen(resolverAddress, [53]);
  server = await udp(upstream);
});
afterEach(async () => {
  if (!hasNetworkNamespaces) return;
  for (const client of clients) "destroy" in client ? client.destroy() : client.close();
  await resolver.close();
});

describe.runIf(hasNetworkNamespaces)("name resolution", () => {
  test("forwards external queries only for tasks and the node itself", async () => {
    assigned.resolve(zone);
    const forwarded: string[] = [];
    server.on("message", (message, { port, address }) => {
      forwarded.push(getQueryName(message));
      server.send(encode({ ...decode(message), type: "response" }), port, address);
    });
    const codes = [task, resolverAddress, confined, unknownClient].map(async (from, index) => {
      const client = await udp(from);
      return [await queryResponseCode(client, `x${index}.example`), await queryResponseCode(client, "web")];
    });
    expect(await Promise.all(codes)).toEqual([
      ["NOERROR", "NOERROR"],
      ["NOERROR", "NOERROR"],
      ["NXDOMAIN", "NOERROR"],
      ["REFUSED", "REFUSED"],
    ]);
    expect(forwarded.sort()).toEqual(["web", "x0.example", "x1.example"]);
  });

  test("varies the first address when a client alternates between two names", async () => {
    assigned.resolve(zone);
    const client = await udp(task);
    const firstAddresses = new Set<unknown>();
    for (let round = 0; round < 40; round += 1) {
      await queryResponseCode(client, "web");
      client.send(encode({ type: "query", questions: [{ type: "A", name: "pair" }] }), 53, resolverAddress);
      const [message] = await once(client, "message");
      firstAddresses.add(decode(message).answers?.find((answer) => answer.type === "A")?.data);
    }
    expect(firstAddresses).toEqual(new Set(addresses.get("pair")));
  });

  test("delays its response to a query until the first assignments arrive", async () => {
    const forwarded = queryResponseCode(await udp(task), "web");
    const malformedClient = await udp(neighbour);
    malformedClient.send(Buffer.alloc(12), 53, resolverAddress);
    await once(malformedClient, "message"); // This response shows that the resolver has received both queries.
    assigned.resolve(zone);
    expect(await forwarded).toBe("NOERROR");
  });
});

describe.runIf(hasNetworkNamespaces)("with an unresponsive nameserver", () => {
  test("limits the number of concurrent queries per task", async () => {
    assigned.resolve(zone);
    const client = await udp(task);
    const forwarded: string[] = [];
    const responses: string[] = [];
    let arrived = Promise.withResolvers<void>();
    const note = (names: string[]) => (message: Buffer) => {
      names.push(getQueryName(message));
      arrived.resolve();
    };
    server.on("message", note(forwarded));
    client.on("message", note(responses));
    // Sends queries one at a time, because a burst of datagrams could be dropped.
    for (let count = 0; responses.length < 20; count += 1) {
      arrived = Promise.withResolvers();
      client.send(encodeQuery(`x${count}.example`), 53, resolverAddress);
      await arrived.promise;
    }
    const sockets = process.getActiveResourcesInfo().filter((name) => name === "UDPWrap");
    expect(sockets.length).toBeLessThanOrEqual(limits.dnsQueriesPerTaskMax + 5);
    const otherClient = await udp(neighbour);
    otherClient.send(encodeQuery("beside.example"), 53, resolverAddress);
    while (forwarded.at(-1) !== "beside.example") await once(server, "message");
    expect(await queryResponseCode(otherClient, "web")).toBe("NOERROR");
  });

  test("aborts in-flight queries when the resolver is closed", async () => {
    assigned.resolve(zone);
    const client = await udp(task);
    client.send(encodeQuery("x.example"), 53, resolverAddress);
    await once(server, "message");
    await resolver.close();
    await resolver.listen(resolverAddress, [53]);
    expect(await queryResponseCode(client, "web")).toBe("NOERROR");
  });
});

describe.runIf(hasNetworkNamespaces)("over TCP", () => {
  test("stops reading from a client that does not read its responses", async () => {
    assigned.resolve(zone);
    const query = frameMessage(encodeQuery("tasks.web"));
    const questions = Buffer.concat(Array<Uint8Array>(200_000).fill(query)); // The responses would total 3 GB.
    const before = process.memoryUsage().rss;
    const streams = [await tcp(task), await tcp(task), await tcp(task)];
    for (const stream of streams) stream.write(questions);
    const otherClient = await udp(neighbour);
    // Send other queries for a while, so that the resolver has time to stop reading from the TCP stream.
    for (let count = 0; count < 2_000; count += 1) await queryResponseCode(otherClient, "web");
    expect(process.memoryUsage().rss - before).toBeLessThan(100_000_000);
    for (const stream of streams) {
      const sizes: number[] = [];
      for await (const chunk of stream as AsyncIterable<Buffer>) sizes.push(chunk.length);
      const sum = sizes.reduce((total, size) => total + size);
      // The client receives every response that the resolver sent.
      expect(sum).toBeGreaterThan(limits.dnsConnectionBytesMax);
      expect(sum).toBeLessThan(limits.dnsConnectionBytesMax + 20_000);
    }
  });

  test("responds to all queries in order, even after the client half-closes", async () => {
    assigned.resolve(zone);
    const stream = await tcp(task);
    const names = Array.from({ length: 50 }, (_, index) => (index % 2 === 0 ? "web" : "tasks.web"));
    stream.end(Buffer.concat(names.map((name) => frameMessage(encodeQuery(name)))));
    const frames = new FrameReader();
    const answers: Packet[] = [];
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      for (const answer of frames.push(chunk)) answers.push(decode(Buffer.from(answer)));
    }
    expect(answers.map(({ answers: records }) => records?.length)).toEqual(
      names.map((name) => (name === "web" ? 1 : 1_000)),
    );
  });

  test("limits the number of TCP connections per task", async () => {
    assigned.resolve(zone);
    for (let count = 0; count < limits.dnsConnectionsPerTaskMax; count += 1) await tcp(task);
    const next = await tcp(task);
    next.resume();
    await once(next, "end");
    const otherClient = await tcp(neighbour);
    otherClient.write(frameMessage(encodeQuery("web")));
    expect(await once(otherClient, "data")).toBeDefined();
  });
});

describe.runIf(hasNetworkNamespaces)("malformed input", () => {
  test("keeps serving queries after arbitrary input over UDP or TCP", async () => {
    assigned.resolve(zone);
    const client = await udp(confined);
    const broken = fc.array(fc.uint8Array({ minLength: 1, maxLength: 100 }), { minLength: 1, maxLength: 5 });
    await fc.assert(
      fc.asyncProperty(broken, async (messages) => {
        const stream = await tcp(confined);
        for (const message of messages) {
          client.send(message, 53, resolverAddress);
          stream.write(frameMessage(message));
        }
        stream.end();
        stream.resume();
        await once(stream, "close");
        expect(await queryResponseCode(client, "web")).toBe("NOERROR");
      }),
    );
  });

  test("keeps running after a query from source port 0, to which it cannot respond", async () => {
    assigned.resolve(zone);
    // Use Perl, because it can send raw packets and is installed on every Debian system. The packet is a UDP header
    // from port 0 to port 53, without a checksum.
    const script = `use Socket; socket(my $s, PF_INET, SOCK_RAW, 17) or die $!;
      bind($s, sockaddr_in(0, inet_aton("${task}"))) or die $!; my $m = pack("H*", "${encodeQuery("web").toString("hex")}");
      send($s, pack("n4", 0, 53, 8 + length($m), 0) . $m, 0, sockaddr_in(0, inet_aton("${resolverAddress}"))) or die $!;`;
    await run(["perl", "-e", script]);
    expect(await queryResponseCode(await udp(task), "web")).toBe("NOERROR");
  });
});

async function udp(address: string): Promise<Socket> {
  const socket = createSocket("udp4").bind(address === upstream ? 53 : 0, address);
  await once(socket, "listening");
  clients.push(socket);
  return socket;
}

async function tcp(localAddress: string): Promise<Stream> {
  const stream = connect({ host: resolverAddress, port: 53, localAddress, allowHalfOpen: true });
  clients.push(stream);
  stream.on("error", () => {}); // The resolver eventually destroys the connection.
  await once(stream, "connect");
  return stream;
}

function encodeQuery(name: string): Buffer {
  return encode({ type: "query", id: 7, questions: [{ name, type: "A" }] });
}

function getQueryName(message: Buffer): string {
  return decode(message).questions?.[0]?.name ?? "";
}

/** Sends a query and returns its response code, skipping responses to other queries. */
async function queryResponseCode(client: Socket, name: string): Promise<unknown> {
  client.send(encodeQuery(name), 53, resolverAddress);
  for (;;) {
    const [message] = (await once(client, "message")) as [Buffer];
    if (message.length > 12 && getQueryName(message) === name) return (decode(message) as { rcode?: string }).rcode;
  }
}
