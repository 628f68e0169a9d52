import { describe, expect, test } from "vitest";
import { formatReplyMark } from "../mesh/reply-mark.ts";
import {
  allocateNodeIndex,
  findConflictingBlocks,
  findFreeMeshHost,
  getNodeGateway,
  getNodeSubnet,
  isNodeSubnet,
} from "./node-index.ts";
import { allocatePort, dynamicPorts } from "./published-port.ts";
import { allocateVni, ingressVni, meshVni } from "./vni.ts";

test("allocates VNIs above the ingress and mesh VNIs, and reuses freed VNIs", () => {
  expect(allocateVni(new Set())).toBe(4_097);
  expect(allocateVni(new Set([meshVni, ingressVni, 4_097, 4_099]))).toBe(4_098);
});

describe("node indexes", () => {
  const meshPool = "10.200.0.0/16";
  const upTo = (last: number) => new Set(Array.from({ length: last }, (_, index) => index + 1));
  const allocate = (taken: ReadonlySet<number>) => allocateNodeIndex((slice) => taken.has(slice));

  test("allocates consecutive node indexes with few lookups", () => {
    expect([0, 1, 2, 3, 7, 254, 255, 300, 8_000].map((last) => allocate(upTo(last)))).toEqual([
      1, 2, 3, 4, 8, 255, 256, 301, 8_001,
    ]);
    let lookups = 0;
    allocateNodeIndex((slice) => {
      lookups += 1;
      return slice <= 5_000;
    });
    expect(lookups).toBeLessThan(30);
  });

  test("reuses a freed node index when all other indexes are taken", () => {
    expect(allocate(new Set([1, 2, 4]))).toBe(3);
    const nearlyAll = upTo(8_191);
    nearlyAll.delete(77);
    expect(allocate(nearlyAll)).toBe(77);
    expect(() => allocate(upTo(8_191))).toThrow("the routing mesh is full: it supports at most 8191 nodes");
  });

  test("gives each node index its own /24 subnet", () => {
    expect(getNodeSubnet(meshPool, 254)).toBe("10.200.254.0/24");
    expect(getNodeGateway(meshPool, 3)).toBe("10.200.3.1");
    expect(getNodeSubnet(meshPool, 8_191)).toBe("10.231.255.0/24");
    const routes = ["10.200.1.0/24", "10.231.255.0/24", "10.232.0.0/24", "10.199.1.0/24", "10.200.0.0/16", "default"];
    expect(routes.map((route) => isNodeSubnet(route, meshPool))).toEqual([true, true, false, false, false, false]);
  });

  test("skips /16 blocks that overlap an existing network", () => {
    expect([...findConflictingBlocks(meshPool, ["10.201.4.0/24", "10.0.0.0/24", "10.210.0.0/15"])]).toEqual([
      1, 10, 11,
    ]);
  });

  test("gives each node index a unique packet mark for replies", () => {
    const marks = [...upTo(8_191)].map((slice) => Number(formatReplyMark(slice)));
    expect(new Set(marks).size).toBe(8_191);
    expect(marks.every((mark) => mark >>> 29 === 2 && (mark & 0xffff) === 0)).toBe(true);
    expect(formatReplyMark(254)).toBe("0x5cfe0000");
  });

  test("allocates task addresses from .2 to .254", () => {
    const next = (used: Iterable<number>, nextHost: number) => {
      const taken = new Set(used);
      return findFreeMeshHost((host) => taken.has(host), nextHost);
    };
    expect(next([], 1)).toBe(2);
    expect(next([7], 7)).toBe(8);
    expect(next([254], 254)).toBe(2);
    expect(next(upTo(254), 1)).toBeUndefined();
  });
});

describe("published ports", () => {
  test("allocates ports separately for each protocol", () => {
    expect(allocatePort("tcp", (key) => key === "tcp/30000" || key === "udp/30001")).toBe(30_001);
    expect(allocatePort("udp", (key) => key === "tcp/30000")).toBe(dynamicPorts.first);
    expect(() => allocatePort("tcp", () => true)).toThrow("no free tcp port is left");
  });
});
