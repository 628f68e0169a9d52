import { expect, test } from "vitest";
import { formatHostsFile, needsHostsFile } from "./hosts-file.ts";

const network = { driver: "", ipamDriver: "", options: {}, labels: {}, subnet: "", gateway: "", internal: false };
const attachments = ["back", "app"].map((name, at) => ({ network: { ...network, name }, address: `10.0.${at}.5` }));
const createPlan = (container: object, on = attachments) => ({
  networking: { attachments: on, dns: [] },
  spec: { ContainerSpec: { Image: "x", ...container }, ForceUpdate: 0, Runtime: "container" } as const,
});

test("maps the hostname to the address on the container's first network", () => {
  const lines = formatHostsFile(createPlan({ Hosts: ["192.0.2.1 db"] }), "0123456789abcdef")
    .trimEnd()
    .split("\n");
  expect(lines.slice(-2)).toEqual(["192.0.2.1 db", "10.0.0.5\t0123456789ab"]);
  expect(formatHostsFile(createPlan({ Hostname: "a.example" }), "1")).toContain("\n10.0.0.5\ta.example a\n");
});

test.each([
  ["several networks", {}, undefined, true],
  ["one network", {}, attachments.slice(0, 1), false],
  ["a user-mounted /etc/hosts", { Mounts: [{ Type: "bind", Source: "/x", Target: "/etc/hosts" }] }, undefined, false],
  ["a host-gateway entry", { Hosts: ["host-gateway host"] }, undefined, false],
])("decides whether Skein or the engine writes /etc/hosts (container with %s)", (_, container, on, expected) => {
  expect(needsHostsFile(createPlan(container, on))).toBe(expected);
});
