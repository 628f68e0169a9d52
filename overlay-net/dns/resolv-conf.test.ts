import { describe, expect, test } from "vitest";
import { isSystemdStub, parseResolvConf, selectNameservers } from "./resolv-conf.ts";

describe("resolv.conf parsing", () => {
  test.each([
    ["nameserver 192.0.2.53", ["192.0.2.53"]],
    ["\uFEFFnameserver\t192.0.2.53 \r\n  nameserver   192.0.2.54\v", ["192.0.2.53", "192.0.2.54"]],
    [
      "nameserver 192.0.2.53 # office\nnameserver 192.0.2.54;home\n; nameserver 192.0.2.55\n#nameserver 192.0.2.56",
      ["192.0.2.53", "192.0.2.54"],
    ],
    ["nameserver 2001:db8::53\nnameserver fe80::1%eth0", ["2001:db8::53", "fe80::1%eth0"]],
    ["nameserver ::ffff:192.0.2.53", ["192.0.2.53"]],
    [
      "nameserver dns.example\nnameserver 192.0.2.999\nnameserver 192.0.2.1%eth0\nnameserver fe80::1%\nnameserver\nnameservers 192.0.2.1",
      [],
    ],
    ["", []],
  ])("reads the nameservers from %j", (text, nameservers) => {
    expect(parseResolvConf(text).nameservers).toEqual(nameservers);
  });

  test.each([
    ["", { rotate: false, attempts: 2, timeoutMs: 1_500 }],
    [
      "options rotate timeout:1\noptions attempts:3 timeout:2 ndots:5 # more",
      { rotate: true, attempts: 3, timeoutMs: 2_000 },
    ],
    ["options timeout:0 attempts:0", { rotate: false, attempts: 1, timeoutMs: 1_000 }],
    ["options timeout:999 attempts:999", { rotate: false, attempts: 5, timeoutMs: 30_000 }],
    ["options timeout: attempts:-1 timeout:x", { rotate: false, attempts: 2, timeoutMs: 1_500 }],
  ])("reads the resolver options from %j", (text, options) => {
    expect(parseResolvConf(text)).toMatchObject(options);
  });
});

describe("upstream nameservers", () => {
  const fallback = ["192.0.2.8"];
  const isSkeinResolver = (address: string): boolean => address.startsWith("10.200.");
  const choose = (host: string, systemd?: string): readonly string[] =>
    selectNameservers({
      host: parseResolvConf(host),
      systemd: systemd === undefined ? undefined : parseResolvConf(systemd),
      isSkeinResolver,
      fallback,
    });

  test("excludes Skein's own resolvers and selects at most three nameservers", () => {
    const text = ["10.200.1.1", "192.0.2.1", "192.0.2.1", "fd00::1", "192.0.2.2", "192.0.2.3"].map(
      (address) => `nameserver ${address}\n`,
    );
    expect(choose(text.join(""))).toEqual(["192.0.2.1", "fd00::1", "192.0.2.2"]);
    expect(choose("nameserver 10.200.1.1")).toEqual([]);
  });

  test("uses the fallback list when resolv.conf has no nameservers", () => {
    expect(choose("search lan")).toEqual(fallback);
  });

  test("lists the upstream servers of systemd-resolved before its stub resolver", () => {
    const stub = "nameserver 127.0.0.53\noptions edns0 trust-ad";
    expect(isSystemdStub(parseResolvConf(stub))).toBe(true);
    expect(isSystemdStub(parseResolvConf(`${stub}\nnameserver 192.0.2.1`))).toBe(false);
    expect(choose(stub, "nameserver 192.0.2.1\nnameserver 192.0.2.2")).toEqual([
      "192.0.2.1",
      "192.0.2.2",
      "127.0.0.53",
    ]);
    expect(choose(stub, "")).toEqual(["127.0.0.53"]);
  });
});
