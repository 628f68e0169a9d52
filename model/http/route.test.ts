import { expect, test } from "vitest";
import { validateServiceLabels } from "../labels/registry.ts";
import { listClaimConflicts } from "./claims.ts";
import { findContentProblem } from "./file-content.ts";
import { parseRoutes, parseStoredRoutes } from "./route.ts";

const toLabels = (keys: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(keys).map(([key, value]) => [`skein.http.${key}`, value]));
const minimal = { host: "shop.test", port: "3000" };

test("applies the defaults to a route with only a host and a port", () => {
  expect(parseRoutes({ ...toLabels(minimal), other: "label" })).toEqual([
    {
      name: "",
      hosts: ["shop.test"],
      port: 3000,
      path: "/",
      stripPath: false,
      isHttp2: false,
      tls: { kind: "auto" },
      redirectFrom: [],
      isSticky: false,
    },
  ]);
});

test("parses every key of a named route, and normalizes hosts and paths", () => {
  const keys = {
    host: "API.shop.test, *.shop.test,api.shop.test",
    port: "50051",
    path: "/v1/",
    "strip-path": "true",
    protocol: "grpc",
    tls: "secret:site",
    "redirect-from": "old.test",
    sticky: "true",
    allow: "10.0.0.0/8,2001:db8::1",
    auth: "secret:users",
    maintenance: "config:page",
  };
  const named = Object.fromEntries(Object.entries(keys).map(([key, value]) => [`api.${key}`, value]));
  const [first, second] = parseRoutes(toLabels({ ...named, ...minimal }));
  expect(first).toMatchObject({ name: "", tls: { kind: "auto" } });
  expect(second).toEqual({
    name: "api",
    hosts: ["api.shop.test", "*.shop.test"],
    port: 50_051,
    path: "/v1",
    stripPath: true,
    isHttp2: true,
    tls: { kind: "secret", secretName: "site" },
    redirectFrom: ["old.test"],
    isSticky: true,
    allow: ["10.0.0.0/8", "2001:db8::1"],
    authSecretName: "users",
    maintenance: { configName: "page" },
  });
});

const invalidValues = {
  host: [
    "",
    "a.test\n  bind :22",
    'a".test',
    "a b.test",
    "%[src].test",
    "-a.test",
    "a..test",
    "a.*.test",
    "*",
    "192.0.2.1",
    "é.test",
    "\u212a.test",
    "a.test:80",
    `${"a".repeat(64)}.test`,
  ],
  port: ["0", "65536", "80a", "080", ""],
  path: ["", "api", "/a b", "/a\n", "/a/../b", "//a", "/a#b", "/%2e", "/a'b"],
  tls: ["on", "secret:", "secret:a b", "config:a"],
  protocol: ["tcp"],
  sticky: ["yes"],
  allow: ["", "10.0.0.0/33", "10.0.0.1 or true", "shop.test"],
  auth: ["user:password"],
  maintenance: ["secret:page"],
  "redirect-from": ["shop.test", "a b"],
  "response-headers": [
    "",
    "X-A",
    "X A: 1",
    "X-A: 1\nx_a: 2",
    "X-A: é",
    "Content-Length: 1",
    `X-A: ${"a".repeat(4_094)}`,
  ],
  "request-headers": ["Host: a", "X_Forwarded_For: a", "Transfer-Encoding:", "X-A: a\rb"],
  cors: ["", "a.test", "https://a.test/", "*,https://a.test", "https://*.a.test", "null"],
  compress: ["gzip"],
  "error-page": ["true", "secret:page"],
  "forward-auth": [
    "sso",
    "/auth",
    "http://sso/auth",
    "sso:80/",
    "sso/a/../b",
    "sso/a/..?b",
    "sso//a",
    "sso/%2e",
    "sso/?a='",
  ],
  "forward-auth-headers": ["", "X-User", "X A"],
  "rate-limit": ["100", "0/s", "1/1ms", "1/25h", "1.5/s"],
  "max-body": ["0", "-1", "big"],
  timeout: ["30", "0", "25h", "999ms"],
};

test.each(Object.entries(invalidValues).flatMap(([key, values]) => values.map((value) => [key, value] as const)))(
  "rejects the invalid route label %s=%j and names it in the error",
  (key, value) => {
    const labels = toLabels({ ...minimal, [key]: value });
    expect(() => validateServiceLabels(labels)).toThrow(`label skein.http.${key}:`);
    expect(parseStoredRoutes(labels)).toEqual([]);
  },
);

test.each([
  [{ host: "a.test" }, "skein.http.port is missing"],
  [{ ...minimal, "api.port": "1" }, "skein.http.api.host is missing"],
  [{ ...minimal, hots: "a" }, "skein.http.hots is unknown"],
  [
    { ...minimal, path: "/a", "b.host": "shop.test", "b.port": "1", "b.path": "/A" },
    "already in use by skein.http.host",
  ],
  [{ ...minimal, "b.host": "shop.test", "b.port": "1", "b.path": "/b", "b.tls": "off" }, "tls=off here, but tls=auto"],
  [Object.fromEntries(Array.from({ length: 33 }, (_, index) => [`r${index}.port`, "1"])), "at most 32 routes"],
])("rejects the invalid set of route labels %j", (keys, message) => {
  expect(() => validateServiceLabels(toLabels(keys))).toThrow(message);
});

const check = (use: "auth" | "tls" | "maintenance", content: string) =>
  findContentProblem(use, { Name: "a", Labels: {}, Data: btoa(content) });

test("accepts a password file that contains comments, CRLF line endings and crypt(3) hashes", () => {
  const lines = [
    "# staff",
    `ann:$2y$05$${"a".repeat(53)}`,
    "",
    `bob:$6$salt$${"b".repeat(86)}`,
    `c@d:$5$rounds=5000$s$${"c".repeat(43)}`,
  ];
  expect(check("auth", lines.join("\r\n"))).toBeUndefined();
});

test.each([
  ["auth", "", "contains no users"],
  ["auth", `ann:$apr1$salt$${"a".repeat(22)}`, "apr1"],
  ["auth", "ann:hunter2", "format of crypt(3)"],
  ["auth", "hunter2", "is not USER:HASH"],
  ["auth", `ann:$2y$13$${"a".repeat(53)}`, "too expensive"],
  ["tls", "-----BEGIN CERTIFICATE-----hunter2", "private key"],
  ["maintenance", "hunter2".repeat(2_001), "larger than 14000 bytes"],
] as const)(
  "rejects invalid %s content without quoting the content in the error (case %#)",
  (use, content, message) => {
    expect(check(use, content)).toContain(message);
    expect(check(use, content)).not.toContain("hunter2");
  },
);

test.each(["host", "redirect-from", "allow"])("names the limit when %s has more than 100 items", (key) => {
  const items = Array.from({ length: 101 }, (_, index) => (key === "allow" ? `10.0.0.${index}` : `h${index}.test`));
  expect(parseRoutes(toLabels({ ...minimal, [key]: items.slice(1).join() }))).toHaveLength(1);
  expect(() => parseRoutes(toLabels({ ...minimal, [key]: items.join() }))).toThrow(
    `label skein.http.${key}: the list has more than 100 items`,
  );
});

test("reports the earlier claim with the same path or with another tls value", () => {
  const claims = ["a / off", "b /x off", "c /z auto", "d /x off", "e /y off"].map((line) => {
    const [label = "", path = "", tls = ""] = line.split(" ");
    return { label, host: "shop.test", path, tls };
  });
  expect(listClaimConflicts(claims, ({ label }) => label).map(({ reason }) => reason)).toEqual([
    expect.stringMatching(/^label c: .*tls=off in a;/),
    expect.stringMatching(/^label d: .*in use by b;/),
    expect.stringMatching(/^label e: .*tls=auto in c;/),
  ]);
});

test("reads each claim only a few times when a host has many paths", () => {
  let reads = 0;
  const claims = Array.from({ length: 1_000 }, (_, index) => ({
    ...{ label: `r${index}`, host: "shop.test", tls: "off" },
    get path() {
      reads += 1;
      return `/p${index}`;
    },
  }));
  expect(listClaimConflicts(claims, ({ label }) => label)).toEqual([]);
  expect(reads).toBeLessThan(10 * claims.length);
});
