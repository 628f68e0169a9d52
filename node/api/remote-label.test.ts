import { expect, test } from "vitest";
import { parseHost } from "./hosts.ts";
import { buildRemoteApiLabel } from "./remote-label.ts";

const manager = { role: "manager", advertiseAddress: "192.0.2.7:2377" } as const;

function getLabel(hosts: readonly string[], identity: Parameters<typeof buildRemoteApiLabel>[1]): unknown {
  const parsed = hosts.map((text) => parseHost({ text, source: "--host", hasTls: true }));
  return buildRemoteApiLabel({ hosts: parsed, tls: {} }, identity);
}

test("lists the addresses at which other hosts can reach a manager's API", () => {
  const hosts = ["tcp://127.0.0.1", "tcp://0.0.0.0", "unix:///run/x.sock", "tcp://[2001:db8::7]:99"];
  expect(getLabel(hosts, manager)).toEqual({ "skein.api": "tcp://192.0.2.7:2376,tcp://[2001:db8::7]:99" });
});

test("returns no label unless the node is a manager whose API is reachable from other hosts", () => {
  expect(getLabel(["tcp://127.0.0.1"], manager)).toEqual({});
  expect(getLabel(["tcp://0.0.0.0"], { ...manager, role: "worker" })).toEqual({});
  expect(getLabel(["tcp://0.0.0.0"], undefined)).toEqual({});
});
