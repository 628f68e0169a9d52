import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { runInNamespace } from "../kernel/ffi.ts";
import { Ipv6Forwarding, kernelHasIpv6 } from "./ipv6-forwarding.ts";

/* A host and its router, simulated with two network namespaces. */

const [host, router] = [`skein-test-${process.pid}-machine`, `skein-test-${process.pid}-router`];
const marker = `${tmpdir()}/${host}`;
const all = "/proc/sys/net/ipv6/conf/all/forwarding";
const sh = (name: string, line: string): string =>
  execFileSync("ip", ["netns", "exec", name, "sh", "-ec", line], { encoding: "utf8" }).trim();
/** Creates a new instance for each call, to simulate a restart of skeind. */
const onHost = <Result>(work: (forwarding: Ipv6Forwarding) => Result): Result =>
  runInNamespace(`/run/netns/${host}`, () => work(new Ipv6Forwarding(marker)));
const defaultRoute = (): string => sh(host, "ip -6 route show default");

/** Sends a router advertisement (RFC 4861, 4.2) with the given lifetime, and returns the host's default route. */
function advertise(seconds: number): string {
  const program = `import socket as s, struct
out = s.socket(s.AF_INET6, s.SOCK_RAW, s.IPPROTO_ICMPV6)
out.setsockopt(s.IPPROTO_IPV6, s.IPV6_MULTICAST_HOPS, 255)
out.sendto(struct.pack("!B5xH8x", 134, ${seconds}), ("ff02::1", 0, 0, s.if_nametoindex("eth0")))`;
  sh(router, `/usr/bin/python3 -c '${program}'`);
  return defaultRoute();
}

describe.runIf(hasNetworkNamespaces && kernelHasIpv6())("IPv6 forwarding", () => {
  beforeEach(() => {
    for (const name of [host, router]) execFileSync("ip", ["netns", "add", name]);
  });
  afterEach(() => {
    for (const name of [host, router]) execFileSync("ip", ["netns", "del", name]);
    rmSync(marker, { force: true });
  });

  test("keeps the default route from router advertisements, and keeps accepting new advertisements", async () => {
    sh(host, `ip link add eth0 up type veth peer eth0 netns ${router}`);
    sh(router, "ip link set eth0 addrgenmode none; ip link set eth0 up; ip addr add fe80::1/64 dev eth0 nodad");
    await expect.poll(() => advertise(600)).toContain("via fe80::1");
    onHost((forwarding) => forwarding.enable());
    expect(sh(host, `cat ${all}`)).toBe("1");
    expect(defaultRoute()).toContain("via fe80::1");
    expect(sh(host, "cd /proc/sys/net/ipv6/conf/eth0; cat accept_ra forwarding")).toBe("1\n0");
    await expect.poll(() => advertise(0)).toBe("");
    onHost((forwarding) => forwarding.release());
    expect(sh(host, `cat ${all}`)).toBe("0");
  });

  test.each(["before", "after"])(
    "leaves IPv6 forwarding on if an administrator enabled it %s Skein enabled it",
    (when) => {
      if (when === "before") sh(host, `echo 1 >${all}; echo 0 >${all.replace("all", "default")}`);
      onHost((forwarding) => forwarding.enable());
      expect(onHost((forwarding) => forwarding.isEnabledOnlyBySkein)).toBe(when === "after");
      if (when === "after") sh(host, `echo 1 >${all}`);
      onHost((forwarding) => forwarding.release());
      expect(sh(host, `cat ${all}`)).toBe("1");
    },
  );
});
