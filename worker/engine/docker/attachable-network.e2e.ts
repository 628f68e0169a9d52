import { afterAll, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { DockerHttp } from "../../../base/io/docker-client.ts";
import type { EngineNetwork } from "../../../model/network/container-networking.ts";
import { DockerEngine } from "./client.ts";
import type { CreateResponse, NetworkResponse } from "./responses.ts";

const socketPath = assertPresent(
  process.env["SKEIN_ENGINE_SOCKET"],
  "SKEIN_ENGINE_SOCKET: the socket of a Docker Engine",
);
const [engine, http] = [new DockerEngine(socketPath), new DockerHttp(socketPath)];
const owner = "skein.attachable-test";
const network: EngineNetwork = {
  name: "skein-attachable",
  driver: "bridge",
  ipamDriver: "default",
  options: {},
  labels: {},
  subnet: "172.31.252.0/24",
  gateway: "172.31.252.1",
  internal: false,
};

afterAll(async () => {
  await engine.removeNetwork(network.name);
  engine.close();
  http.close();
});

async function isAttachableAfterEnsure(): Promise<boolean | undefined> {
  await engine.ensureNetwork(network, owner);
  return ((await http.call({ path: `/networks/${network.name}` })) as NetworkResponse).Attachable;
}

test("recreates an attachable network that an older Skein version created, but only if the network is unused", async () => {
  const IPAM = { Config: [{ Subnet: network.subnet, Gateway: network.gateway }] };
  const older = { Name: network.name, Attachable: true, IPAM, Labels: { [owner]: "" } };
  await http.call({ method: "POST", path: "/networks/create", body: older });
  const Image = process.env["SKEIN_ENGINE_IMAGE"] ?? "busybox:latest";
  const body = { Image, Cmd: ["true"], HostConfig: { NetworkMode: network.name } };
  const stopped = (await http.call({ method: "POST", path: "/containers/create", body })) as CreateResponse;
  expect(await isAttachableAfterEnsure()).toBe(true);
  await engine.remove(stopped.Id);
  expect(await isAttachableAfterEnsure()).toBe(false);
});
