import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { type AssignmentItem, type Assignments, getItemKey } from "../../../model/task/assignment.ts";
import { findEngineNetwork } from "../../container-networking.ts";
import { AttachmentStore } from "./attachment-store.ts";
import { buildNetworkRecord, createNetworkDriver } from "./network-driver.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-driver-"));
afterAll(() => rmSync(directory, { recursive: true }));

const items: readonly AssignmentItem[] = [
  {
    kind: "self",
    nodeId: asId("n1"),
    hostname: "n1",
    slice: 3,
    dataPathAddress: "192.0.2.1",
    meshPool: "10.200.0.0/16",
    dataPathPort: 4_789,
    wantedRole: "worker",
  },
  {
    kind: "network",
    id: asId("n-app"),
    name: "app",
    vni: 4_097,
    subnet: "10.0.1.0/24",
    gateway: "10.0.1.1",
    internal: false,
    labels: {},
    options: { "com.docker.network.driver.mtu": "1300" },
  },
];
const assignments: Assignments = new Map(items.map((item) => [getItemKey(item), item]));

const store = new AttachmentStore(directory);
const noop = async (): Promise<void> => {};
/** Each element lists the containers that were in the store during one call of `added`. */
const recorded: string[][] = [];
const methods = createNetworkDriver(store, {
  add: noop,
  added: async () => void recorded.push([...store.endpoints.values()].flatMap(({ sandbox }) => sandbox ?? [])),
  remove: noop,
  networkRemoved: noop,
  findNetworkByAddress: (address) => findEngineNetwork(address, assignments),
  resolver: () => "10.200.3.1",
});
const createEndpoint = async (NetworkID: string, Address: string): Promise<unknown> =>
  await methods["/NetworkDriver.CreateEndpoint"]?.({ NetworkID, EndpointID: Address, Interface: { Address } });

test("recovers a lost network record when the first container joins the network", async () => {
  await createEndpoint("engine-app", "10.0.1.10/24");
  await createEndpoint("engine-gateway", "10.200.3.10/32");
  expect(store.getEndpointWithNetwork("10.0.1.10/24")?.network).toEqual({
    kind: "overlay",
    network: "n-app",
    vni: 4_097,
    mtu: 1_300,
    gateway: "10.0.1.1/24",
  });
  expect(store.getEndpointWithNetwork("10.200.3.10/32")?.network).toEqual({
    kind: "gateway",
    slice: 3,
    gateway: "10.200.3.1",
  });
});

test("does not sync to disk when a container joins a known network", async () => {
  await store.setNetwork("engine-known", { kind: "overlay", network: asId("n-app"), vni: 4_097 });
  // Returns the file's inode number. The number changes on each write, because a write replaces the file.
  const written = (): number => statSync(join(directory, "networks.json")).ino;
  const before = written();
  await createEndpoint("engine-known", "10.0.1.11/24");
  expect(written()).toBe(before);
});

test("rejects a container that joins an unknown network, and suggests a fix", async () => {
  await expect(createEndpoint("engine-other", "10.0.9.10/24")).rejects.toThrow("remove it from the engine");
});

test.each([
  ["with the default route", {}, { Gateway: "10.0.1.1" }],
  [
    "with the default route on another network",
    { "skein.default-route": "false" },
    {
      DisableGatewayService: true,
      StaticRoutes: [{ Destination: "10.200.3.1/32", RouteType: 0, NextHop: "10.0.1.1" }],
    },
  ],
])(
  "returns the interface and routes when a container joins an overlay network (%s)",
  async (_, extraOptions, routes) => {
    const Options = { "skein.mesh-address": "10.200.3.20", "skein.interface": "eth", ...extraOptions };
    const call = { NetworkID: "engine-app", EndpointID: "joining", SandboxKey: "/run/docker/netns/x" };
    await methods["/NetworkDriver.CreateEndpoint"]?.({ ...call, Interface: { Address: "10.0.1.20/24" }, Options });
    expect(await methods["/NetworkDriver.Join"]?.(call)).toEqual({
      InterfaceName: { SrcName: "skcjoining", DstPrefix: "eth" },
      ...routes,
    });
    expect(store.endpoint("joining")).toMatchObject({ mesh: "10.200.3.20", sandbox: call.SandboxKey });
  },
);

test("adds no default route for a container's additional networks", async () => {
  const call = { NetworkID: "engine-app", EndpointID: "further", SandboxKey: "/run/docker/netns/x" };
  const Options = { "skein.interface": "eth1" };
  await methods["/NetworkDriver.CreateEndpoint"]?.({ ...call, Interface: { Address: "10.0.1.21/24" }, Options });
  expect(await methods["/NetworkDriver.Join"]?.(call)).toEqual({
    InterfaceName: { SrcName: "skcfurther", DstPrefix: "eth1" },
    DisableGatewayService: true,
  });
});

test("routes egress through the mesh for a container that is on the default bridge and publishes a port", async () => {
  const call = { NetworkID: "engine-gateway", EndpointID: "later", SandboxKey: "/run/docker/netns/x" };
  const Options = { "skein.default-route": "override" };
  await methods["/NetworkDriver.CreateEndpoint"]?.({ ...call, Interface: { Address: "10.200.3.21/32" }, Options });
  const routeVia = (Destination: string) => ({ Destination, RouteType: 0, NextHop: "10.200.3.1" });
  expect(await methods["/NetworkDriver.Join"]?.(call)).toMatchObject({
    DisableGatewayService: true,
    StaticRoutes: [{ Destination: "10.200.3.1/32", RouteType: 1 }, routeVia("0.0.0.0/1"), routeVia("128.0.0.0/1")],
  });
});

test("sets up egress for every container when several join concurrently", async () => {
  const sandboxes = ["/run/docker/netns/a", "/run/docker/netns/b", "/run/docker/netns/c"];
  const join = async (SandboxKey: string, at: number): Promise<void> => {
    const call = { NetworkID: "engine-app", EndpointID: `at-once-${at}`, SandboxKey };
    await methods["/NetworkDriver.CreateEndpoint"]?.({ ...call, Interface: { Address: `10.0.1.${30 + at}/24` } });
    await methods["/NetworkDriver.Join"]?.(call);
  };
  await Promise.all(sandboxes.map(join));
  expect(recorded.at(-1)).toEqual(expect.arrayContaining(sandboxes));
});

test("keeps treating a network as an overlay when the user's driver options imitate a gateway network", () => {
  const options = { "skein.slice": "1", encrypted: "", "skein.network": "app", "skein.vni": "4097" };
  const record = buildNetworkRecord({ options, subnet: "10.0.1.0/24", gateway: "10.0.1.1" });
  expect(record).toMatchObject({ kind: "overlay", isEncrypted: true });
});
