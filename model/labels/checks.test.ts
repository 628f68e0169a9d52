import { expect, test } from "vitest";
import { parseChecks } from "./checks.ts";

test("parses each kind of probe, with the defaults of each check", () => {
  expect(parseChecks({ "skein.ready.http": ":8008/read-only?lag=1MB", "skein.primary.tcp": "5432" })).toEqual({
    ready: {
      probe: { kind: "http", port: 8008, path: "/read-only?lag=1MB" },
      intervalMs: 2_000,
      timeoutMs: 3_000,
      retries: 3,
    },
    primary: { probe: { kind: "tcp", port: 5432 }, intervalMs: 1_000, timeoutMs: 3_000, retries: 3 },
  });
});

test.each([
  ['["test","a b"]', ["test", "a b"]],
  ['[ "$A" = b ]', ["/bin/sh", "-c", '[ "$A" = b ]']],
])("parses the command %s", (command, args) => {
  expect(parseChecks({ "skein.ready.command": command }).ready?.probe).toEqual({ kind: "command", args });
});

test.each([
  [{ http: "http://db:80/" }, "always connects to the task itself"],
  [{ http: "db:80/" }, "always connects to the task itself"],
  [{ http: ":80/a b" }, "URL-encoded path"],
  [{ http: ":80/\r\nHost: a" }, "URL-encoded path"],
  [{ tcp: "65536" }, "is not a port"],
  [{ command: " " }, "is not a shell command"],
  [{ command: '["a",1]' }, "is not a shell command"],
  [{ command: '["CMD","a"]' }, 'remove "CMD"'],
  [{ http: "80", tcp: "80" }, "skein.ready.tcp cannot be combined with skein.ready.http"],
  [{ interval: "1s" }, "skein.ready.interval requires one of the labels"],
  [{ tcp: "80", timeout: "1ms" }, "from 100ms to 1h"],
  [{ tcp: "80", retries: "0" }, "from 1 to 100"],
])("rejects the settings %j", (settings, message) => {
  const labels = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`skein.ready.${key}`, value]));
  expect(() => parseChecks(labels)).toThrow(message);
});
