import { expect, test } from "vitest";
import { EngineError } from "../../../base/docker/error.ts";
import { ensureDockerNetwork } from "./networks.ts";

const IPAM = { Config: [{ Subnet: "192.0.2.0/24", IPRange: "192.0.2.16/28" }] };
const lan = { name: "lan", driver: "macvlan", configFrom: "config", subnet: "", gateway: "", options: {}, labels: {} };

test.each([
  ["shows", IPAM, []],
  ["hides", { Config: null }, []],
  ["hides, after a crash,", { Config: null }, ["skein_config_lan"]],
])("copies the subnets of a config-only network when the engine %s them", async (_, shown, left) => {
  const networks = new Map(left.map((Name) => [Name, { Name }]));
  networks.set("config", { Name: "config", ConfigOnly: true, IPAM: shown, Options: { parent: "eth0" } });
  const call = async ({ method, path, body }) => {
    const name = body?.Name ?? path.split("/")[2];
    if (networks.has(name) === (method === "POST")) throw new EngineError(body ? "conflict" : "absent", name);
    if (method === "POST") networks.set(name, { IPAM, ...body });
    if (method === "DELETE") networks.delete(name);
    return { ...networks.get(name), Id: name };
  };
  await ensureDockerNetwork({ call }, lan, "owner");
  expect([...networks.keys()]).toEqual(["config", "lan"]);
  expect(networks.get("lan")).toMatchObject({ IPAM, Options: { parent: "eth0" } });
});
