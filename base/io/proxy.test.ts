import { expect, test } from "vitest";
import { selectProxy } from "./proxy.ts";

test.each([
  ["http://hooks.example/", { http_proxy: "http://a:1", https_proxy: "http://b:1" }, "http://a:1/"],
  ["https://hooks.example/", { http_proxy: "http://a:1", HTTPS_PROXY: "http://b:1" }, "http://b:1/"],
  ["https://hooks.example/", { https_proxy: "joe:secret@proxy:3128" }, "http://joe:secret@proxy:3128/"],
  ["https://hooks.example/", { http_proxy: "http://a:1", https_proxy: "" }, undefined],
])("selects the proxy for a URL from environment variables (%s, %o)", (url, environment, expected) => {
  expect(selectProxy(new URL(url), environment)?.href).toBe(expected);
});

test.each([
  ["localhost:8080", "", true],
  ["127.0.0.2", "", true],
  ["[::1]:8080", "", true],
  ["a.example", "*", true],
  ["chat.corp.example", "other, Corp.Example", true],
  ["chat.corp.example", ".corp.example", true],
  ["chat.corp.example", "*.corp.example", true],
  ["notcorp.example", "corp.example", false],
  ["corp.example", "corp.example:80", true],
  ["corp.example:81", "corp.example:80", false],
  ["10.1.2.3", "10.0.0.0/8", true],
  ["11.1.2.3", "10.0.0.0/8,2.3,10.0.0.0/99,fd00::/8", false],
  ["[fd00::80]", "fd00::80", true],
  ["[fd00::1]:81", "[fd00::1]:81", true],
  ["[fd00::1]", "fd00::/8", true],
])(
  "bypasses the proxy only for loopback hosts and hosts that match NO_PROXY (host %s, NO_PROXY=%s, bypassed: %s)",
  (host, NO_PROXY, isDirect) => {
    const proxy = selectProxy(new URL(`http://${host}/`), { http_proxy: "http://proxy:1", NO_PROXY });
    expect(proxy === undefined).toBe(isDirect);
  },
);

test("rejects an unsupported proxy without showing its password", () => {
  expect(() => selectProxy(new URL("http://a.example/"), { http_proxy: "socks5://joe:secret@proxy" })).toThrow(
    /^invalid http_proxy: expected http:\/\/HOST:PORT or https:\/\/HOST:PORT$/,
  );
});
