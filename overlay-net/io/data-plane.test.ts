import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { decode, encode } from "dns-packet";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { type AssignmentItem, getItemKey, type SelfItem } from "../../model/task/assignment.ts";
import { hasNetworkNamespaces } from "../../test/runner/host.ts";
import { createDataPlane } from "./data-plane.ts";
import { AttachmentStore } from "./driver/attachment-store.ts";
import { Sandboxes } from "./nft/sandboxes.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-dataplane-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** The node's mesh subnet and its only task are on the loopback interface. */
const self: SelfItem = {
  kind: "self",
  nodeId: asId("n1"),
  hostname: "n1",
  slice: 1,
  dataPathAddress: "127.0.0.1",
  meshPool: "127.200.0.0/16",
  dataPathPort: 4_789,
  wantedRole: "worker",
};
const networkId = asId<"network">("n-app");
const items: readonly AssignmentItem[] = [
  self,
  {
    kind: "network",
    id: networkId,
    name: "app",
    vni: 4_097,
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    internal: false,
    labels: {},
    options: {},
  },
  { kind: "service", networkId, serviceId: asId("web"), names: ["web"], virtualIp: "10.0.1.100", backends: [] },
  {
    kind: "task",
    id: asId("t1"),
    serviceId: asId("asker"),
    serviceName: "asker",
    slot: 1,
    serviceLabels: {},
    spec: { ContainerSpec: { Image: "busybox" }, ForceUpdate: 0, Runtime: "container" },
    ports: [],
    desiredState: "running",
    attachments: [{ networkId, address: "10.0.1.10/24", aliases: [] }],
    gatewayAddress: "127.0.0.1",
  },
];

test.runIf(hasNetworkNamespaces)("responds to DNS queries immediately after a restart", async () => {
  await new AttachmentStore(directory).setSelf(self);
  // Creates a file in place of the directory, so that every reconcile fails before changing the kernel.
  writeFileSync(join(directory, "netns"), "");
  const dataPlane = createDataPlane({ stateDir: directory, pluginDir: join(directory, "plugins"), log: () => {} });
  await dataPlane.start();
  try {
    await expect(dataPlane.apply(new Map(items.map((item) => [getItemKey(item), item])))).rejects.toThrow("ENOTDIR");
    const resolver = new Resolver({ timeout: 10_000, tries: 1 });
    resolver.setServers(["127.200.1.1:61053"]);
    expect(await resolver.resolve4("web")).toEqual(["10.0.1.100"]);
  } finally {
    await dataPlane.stop();
  }
});

test.runIf(hasNetworkNamespaces)(
  "forwards external queries from a container that is on both an internal network and a Docker Engine network",
  async () => {
    const stateDir = join(directory, "aside");
    const store = new AttachmentStore(stateDir);
    await store.setSelf(self);
    writeFileSync(join(stateDir, "netns"), "");
    writeFileSync(join(stateDir, "resolv.conf"), "nameserver 127.0.0.75\n");
    const upstream = createSocket("udp4").bind(53, "127.0.0.75");
    upstream.on("message", (packet, { port, address }) => {
      // Responds with REFUSED.
      upstream.send(encode({ ...decode(packet), type: "response", flags: 5, additionals: [] }), port, address);
    });
    const internal = items.map((item) => (item.kind === "network" ? { ...item, internal: true } : item));
    const query = async (): Promise<unknown> => {
      const options = { stateDir, pluginDir: join(stateDir, "plugins"), resolvConf: join(stateDir, "resolv.conf") };
      const dataPlane = createDataPlane({ ...options, log: () => {} });
      await dataPlane.start();
      try {
        await expect(dataPlane.apply(new Map(internal.map((item) => [getItemKey(item), item])))).rejects.toThrow(
          "ENOTDIR",
        );
        const resolver = new Resolver({ timeout: 10_000, tries: 1 });
        resolver.setServers(["127.200.1.1:61053"]);
        return await resolver.resolve4("x.example").catch(({ code }: { code: string }) => code);
      } finally {
        await dataPlane.stop();
      }
    };
    expect(await query()).toBe("ENOTFOUND");
    store.setEndpoint("e1", { network: "gateway", address: "127.0.0.1", isAside: true });
    expect(await query()).toBe("EREFUSED");
    upstream.close();
  },
);

test("logs an invalid assignment only once, even when other assignments change", async () => {
  const logged: string[] = [];
  const stateDir = join(directory, "other");
  mkdirSync(stateDir);
  // Creates a file in place of the directory, so that every reconcile fails.
  writeFileSync(join(stateDir, "netns"), "");
  const log = (message: string): void => void logged.push(message);
  const dataPlane = createDataPlane({ stateDir, pluginDir: join(directory, "plugins"), log });
  const peer = { kind: "peer", nodeId: asId<"node">("n2"), slice: 2, dataPathAddress: "here" } as const;
  for (const more of [[], [peer], [peer], [], [peer]]) {
    const assignments = new Map([...items, ...more].map((item) => [getItemKey(item), item]));
    await expect(dataPlane.apply(assignments)).rejects.toThrow("ENOTDIR");
  }
  await dataPlane.stop();
  const fault = 'ignoring peer n2 in the data plane: "here" is not a valid host address';
  // The error is logged twice, because the item became valid and then invalid again.
  expect(logged).toEqual([fault, fault]);
});

test("delays a DNS response to a starting container until the container's rules are written", async () => {
  const stateDir = join(directory, "starting");
  const store = new AttachmentStore(stateDir);
  await store.setSelf(self);
  store.setEndpoint("e1", { network: "overlay", address: "10.0.1.10", mesh: "127.0.0.1", sandbox: "/sandbox" });
  writeFileSync(join(stateDir, "netns"), "");
  const ready = vi.spyOn(Sandboxes.prototype, "ready");
  const dataPlane = createDataPlane({ stateDir, pluginDir: join(stateDir, "plugins"), log: () => {} });
  await dataPlane.start();
  onTestFinished(() => dataPlane.stop());
  await expect(dataPlane.apply(new Map(items.map((item) => [getItemKey(item), item])))).rejects.toThrow("ENOTDIR");
  const resolver = new Resolver({ timeout: 10_000, tries: 1 });
  resolver.setServers(["127.200.1.1:61053"]);
  expect(await resolver.resolve4("web")).toEqual(["10.0.1.100"]);
  expect(ready).toHaveBeenCalledWith("/sandbox");
});

test.each([
  [300, "10.201.44.7", 32],
  [3, "10.200.3.7", 32],
  [3, "10.201.44.7", 24], // No node uses this block of the mesh pool, so an overlay network is allowed to use the address.
])(
  "uses a /32 prefix only for mesh addresses (node index %d, address %s, prefix /%d)",
  async (slice, address, prefix) => {
    const stateDir = join(directory, `ipam-${slice}-${prefix}`);
    await new AttachmentStore(stateDir).setSelf({ ...self, slice, meshPool: "10.200.0.0/16" });
    const dataPlane = createDataPlane({ stateDir, pluginDir: stateDir, log: () => {} });
    await dataPlane.start();
    onTestFinished(() => dataPlane.stop());
    const options = {
      socketPath: join(stateDir, "skein.sock"),
      method: "POST",
      path: "/IpamDriver.RequestAddress",
      agent: false,
    };
    const body = JSON.stringify({ PoolID: `skein/${address.replace(/7$/, "0/24")}`, Address: address });
    const [response] = await once(request(options).end(body), "response");
    expect(await json(response)).toMatchObject({ Address: `${address}/${prefix}` });
  },
);
