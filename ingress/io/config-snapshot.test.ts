import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { OptionSite } from "./test/option-site.ts";

/* The snapshot shows the order of all rules. Update it with `npx vitest run config-snapshot --update`. */

test("generates the recorded configuration for a plain route and a route with every option", async () => {
  const site = new OptionSite("HTTP/1.1");
  const keys = {
    path: "/app",
    "strip-path": "true",
    protocol: "http2",
    sticky: "true",
    allow: "192.0.2.0/24",
    auth: "secret:users",
    maintenance: "config:page",
    "error-page": "config:page",
    "response-headers": "Cache-Control: max-age=60\nServer:",
    "request-headers": "X-Stage: test",
    cors: "https://a.test",
    compress: "true",
    "rate-limit": "100/10s",
    "max-body": "10m",
    timeout: "30s",
    "forward-auth": "sso/check",
    "forward-auth-headers": "X-User",
  };
  const tasks = [{ address: "127.0.0.2", port: 1 }];
  const files = { "config/page": "Sorry", "secret/users": `ann:$6$salt$${"a".repeat(86)}` };
  expect(await site.deploy({ sso: { tasks }, web: { keys, tasks } }, files)).toEqual([]);
  const { address, options } = site.harness;
  const read = (file: string): string => readFileSync(`${options.directory}/config/${file}`, "utf8");
  const config = read("haproxy.cfg")
    .replaceAll(options.directory, "/run/skein/ingress")
    .replaceAll(address, "0.0.0.0")
    // Tests without root use other ports.
    .replaceAll(":8080 ", ":80 ")
    .replaceAll(":8443 code", " code")
    .replaceAll(":8443 ", ":443 ")
    .replace(/-[0-9a-f]{12}\.lua/g, "-DIGEST.lua")
    .replace(/^backend b3 .*/ms, "# The other spare backends are like b2.\n");
  await expect(config).toMatchFileSnapshot("test/haproxy.cfg");
  await expect(read("routes.map")).toMatchFileSnapshot("test/routes.map");
});
