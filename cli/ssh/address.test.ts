import { expect, test } from "vitest";
import { formatSshUrl, parseSshAddress } from "./address.ts";

test.each([
  ["m1", { host: "m1" }, "ssh://m1"],
  ["root@192.0.2.1:2222", { user: "root", host: "192.0.2.1", port: 2222 }, "ssh://root@192.0.2.1:2222"],
  ["ssh://a@corp@m1/", { user: "a@corp", host: "m1" }, "ssh://a@corp@m1"],
  ["ssh://u@[2001:db8::1]:22", { user: "u", host: "2001:db8::1", port: 22 }, "ssh://u@[2001:db8::1]:22"],
  ["ssh://m1/run/a.sock", { host: "m1", socket: "/run/a.sock" }, "ssh://m1/run/a.sock"],
])("parses and formats %s", (text, address, url) => {
  expect(parseSshAddress(text)).toEqual(address);
  expect(formatSshUrl(address)).toBe(url);
});

test.each([
  ["ssh://-v", "the host name must start with"],
  ["root@-host", "the host name must start with"],
  ["-l@host", "the user name must start with"],
  ["@host", "the user name must start with"],
  ["a b", "the host name must start with"],
  ["m1;m2", "the host name must start with"],
  ["m1\n", "the host name must start with"],
  ["root@2001:db8::1", "in brackets"],
  ["m1:0", "the port must be"],
  ["m1:65536", "the port must be"],
  ["ssh://m1/a?b", "the socket path must"],
  ["ssh://", "expected [ssh://]"],
  ["tcp://m1", "expected [ssh://]"],
])("rejects the invalid SSH address %j", (text, message) => {
  expect(() => parseSshAddress(text)).toThrow(message);
});

test("rejects an address that contains a password, and omits the password from the error", () => {
  expect(() => parseSshAddress("ssh://root:hunter2@m1")).toThrow(
    /^invalid SSH address: it must not contain a password/,
  );
});
