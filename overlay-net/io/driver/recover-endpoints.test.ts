import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { AttachmentStore } from "./attachment-store.ts";
import { recoverEndpoints } from "./recover-endpoints.ts";

const directory = mkdtempSync(join(tmpdir(), "skein-recover-"));
const socket = join(directory, "engine.sock");

/** The engine's responses, keyed by request path suffix. */
const responses: Readonly<Record<string, unknown>> = {
  "/networks": [{ Id: "app" }, { Id: "gateway" }],
  "/networks/app": {
    Options: { "skein.network": "n-app", "skein.vni": "4097" },
    IPAM: { Config: [{ Gateway: "10.0.1.1" }] },
    Containers: {
      c1: { EndpointID: "e1-app", IPv4Address: "10.0.1.10/24" },
      c2: { EndpointID: "e2-app", IPv4Address: "10.0.1.11/24" },
      ended: { EndpointID: "e3-app", IPv4Address: "10.0.1.12/24" },
    },
  },
  "/networks/gateway": {
    Options: { "skein.slice": "3" },
    IPAM: { Config: [{ Gateway: "10.200.3.1" }] },
    Containers: { c1: { EndpointID: "e1-gateway", IPv4Address: "10.200.3.10/24" } },
  },
  "/containers/c1/json": { NetworkSettings: { SandboxKey: "/run/docker/netns/c1" } },
  "/containers/ended/json": { NetworkSettings: { SandboxKey: "" } },
};
const engine = createServer(({ url = "" }, response) => {
  const path = url.replace(/^\/v[\d.]+/, "").replace(/\?.*/, "");
  response.setHeader("Api-Version", "1.41");
  response.end(JSON.stringify(responses[path]));
});

beforeAll(() => new Promise<void>((resolve) => engine.listen(socket, resolve)));
afterAll(() => {
  engine.close();
  rmSync(directory, { recursive: true });
});

test("restores the lost records of running containers", async () => {
  const store = new AttachmentStore(join(directory, "state"));
  const recorded = { network: "app", address: "10.0.1.11", sandbox: "/run/docker/netns/c2" };
  store.setEndpoint("e2-app", recorded);
  expect(await recoverEndpoints(store, socket, ["eth0", "skge1-gateway"])).toBe(true);
  const sandbox = "/run/docker/netns/c1";
  expect(Object.fromEntries(store.endpoints)).toEqual({
    "e1-app": { network: "app", address: "10.0.1.10", sandbox },
    "e1-gateway": { network: "gateway", address: "10.200.3.10", sandbox },
    "e2-app": recorded,
  });
  expect(store.network("app")).toEqual({ kind: "overlay", network: asId("n-app"), vni: 4_097, gateway: "" });
  expect(store.network("gateway")).toEqual({ kind: "gateway", slice: 3, gateway: "10.200.3.1" });
});

test("does not query the engine when all endpoints are known", async () => {
  const store = new AttachmentStore(join(directory, "known"));
  store.setEndpoint("e1", { network: "gateway", address: "10.200.3.10" });
  expect(await recoverEndpoints(store, join(directory, "missing.sock"), ["eth0", "skge1"])).toBe(false);
});
