import { describe, expect, test } from "vitest";
import { parseFlags, type Settings } from "../../daemon/flags.ts";
import { formatHostUrl, getExtraSocketPaths } from "./hosts.ts";

function parseSettings(argv: readonly string[], environment: Record<string, string> = {}): Settings {
  const parsed = parseFlags(argv, environment);
  if (parsed.kind !== "run") throw new Error("unexpected kind of parsed flags");
  return parsed.settings;
}

function parseHosts(argv: readonly string[], environment?: Record<string, string>): readonly string[] {
  return parseSettings(argv, environment).hosts.map((host) =>
    host.kind === "tcp" ? formatHostUrl(host) : JSON.stringify(host),
  );
}

describe("--host accepts dockerd's formats", () => {
  test.each([
    ["tcp://", "tcp://127.0.0.1:2375", "tcp://127.0.0.1:2376"],
    ["tcp://:2377", "tcp://127.0.0.1:2377", "tcp://127.0.0.1:2377"],
    ["tcp://localhost", "tcp://127.0.0.1:2375", "tcp://127.0.0.1:2376"],
    ["127.0.0.2:", "tcp://127.0.0.2:2375", "tcp://127.0.0.2:2376"],
    ["tcp://[::1]", "tcp://[::1]:2375", "tcp://[::1]:2376"],
    ["[::1]:99", "tcp://[::1]:99", "tcp://[::1]:99"],
    ["unix:///run/x.sock", '{"kind":"unix","path":"/run/x.sock"}', '{"kind":"unix","path":"/run/x.sock"}'],
    ["fd://", '{"kind":"fd"}', '{"kind":"fd"}'],
  ])("accepts the API address %s", (host, plain, secure) => {
    expect(parseHosts(["-H", host])).toEqual([plain]);
    expect(parseHosts([`--host=${host}`, "--tlsverify"])).toEqual([secure]);
  });

  test.each(["0.0.0.0", "192.0.2.1:5", "[::]", "[2001:db8::1]:2376", "manager-1.example.com"])(
    "accepts the API address %s only if TLS is enabled",
    (host) => {
      expect(() => parseHosts(["--host", `tcp://${host}`])).toThrow(
        /^--host: .* would give root access .* add --tlsverify/,
      );
      expect(parseHosts(["--host", `tcp://${host}`, "--tlsverify"])).toHaveLength(1);
    },
  );

  test.each([
    ...["tcp://127.0.0.1/", "tcp://1.2.3:4", "tcp://300.1.1.1", "tcp://::1", "tcp://[127.0.0.1]", "tcp://127.0.0.1:x"],
    ...[
      "udp://127.0.0.1",
      "/run/x.sock",
      "unix://x.sock",
      "fd://3",
      "tcp://127.0.0.1:0",
      "tcp://127.0.0.1:65536",
      "[",
      "://",
    ],
  ])("rejects an invalid address and shows an example (%s)", (host) => {
    expect(() => parseHosts(["--host", host])).toThrow(
      /^--host: ".*" (must have a form such as tcp:|must have a port between)/,
    );
  });

  test("rejects the Docker Engine's socket as an API address", () => {
    const more = (path: string) => getExtraSocketPaths(parseSettings(["--host", `unix://${path}`]));
    expect(more("/run/skein/skein.sock")).toEqual([]);
    expect(more("/run/x.sock")).toEqual(["/run/x.sock"]);
    expect(() => more("/var/run/docker.sock")).toThrow("is the Docker Engine's own socket: choose another path");
  });

  test("accepts several addresses from flags or an environment variable", () => {
    const expected = ["tcp://127.0.0.1:1", "tcp://[::1]:2"];
    expect(parseHosts(["-H", "tcp://127.0.0.1:1", "-H", "tcp://[::1]:2", "-H", "tcp://127.0.0.1:1"])).toEqual(expected);
    expect(parseHosts([], { SKEIND_HOST: "tcp://127.0.0.1:1, tcp://[::1]:2" })).toEqual(expected);
    expect(parseHosts(["--host="], { SKEIND_HOST: "nonsense://" })).toEqual([]);
    expect(() => parseHosts([], { SKEIND_HOST: "tcp://[::1]:2 tcp://0.0.0.0" })).toThrow("SKEIND_HOST");
  });
});

describe("TLS", () => {
  const host = ["--host", "tcp://0.0.0.0"];

  test.each([
    [["--tlsverify"], {}, {}],
    [["--tlsverify=true"], {}, {}],
    [[], { SKEIND_TLSVERIFY: "1" }, {}],
    [[], { DOCKER_TLS_VERIFY: "1" }, {}],
    [["--tlsverify", "--tlscacert", "/ca"], {}, { clientCa: "/ca" }],
    [["--tlsverify", "--tlscert=/c", "--tlskey=/k"], {}, { server: { certificate: "/c", key: "/k" } }],
    [
      ["--tlscacert", "/ca"],
      { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: "/etc/tls" },
      { clientCa: "/ca", server: { certificate: "/etc/tls/cert.pem", key: "/etc/tls/key.pem" } },
    ],
  ])("reads the TLS settings from the flags %j and the environment %j", (argv, environment, tls) => {
    expect(parseSettings([...host, ...argv], environment).tls).toEqual(tls);
  });

  test.each([
    [["--tlsverify=false"], '--tlsverify: "false" is not supported, because TLS clients are always verified'],
    [["--tlsverify", "--tlscert=/c"], "--tlscert and --tlskey must be used together"],
    [["--tlsverify", "--tlscacert=ca.pem"], '--tlscacert: "ca.pem" must be an absolute path'],
  ])("rejects the invalid TLS flags %j", (argv, reason) => {
    expect(() => parseSettings([...host, ...argv])).toThrow(reason);
  });

  test("rejects TLS files without --tlsverify", () => {
    expect(() => parseSettings(["--host", "tcp://", "--tlskey", "/k"])).toThrow(
      "--tlskey has no effect without --tlsverify",
    );
  });

  test("ignores the Docker client's environment variables when no TCP address is configured", () => {
    const environment = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: "/home/alice/.docker" };
    expect(parseSettings([], environment)).toMatchObject({ hosts: [] });
    expect(parseSettings([], environment).tls).toBeUndefined();
  });
});
