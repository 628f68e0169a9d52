import { describe, expect, test } from "vitest";
import { findUnknownVariables, parseFlags } from "./flags.ts";

describe("parseFlags", () => {
  test("prefers flags to environment variables, and environment variables to defaults", () => {
    const parsed = parseFlags(["--state-dir", "/a"], { SKEIND_STATE_DIR: "/b", SKEIND_LOG_LEVEL: "debug" });
    expect(parsed).toMatchObject({
      kind: "run",
      settings: { stateDir: "/a", logLevel: "debug", socket: "/run/skein/skein.sock", listenAddress: "0.0.0.0:2377" },
    });
  });

  test.each([
    [["--state-dir", "here"], "--state-dir"],
    [["--log-level", "loud"], "debug, info, warn, error"],
    [["--listen-addr", "2377"], "--listen-addr"],
    [["--listen-addr", "1.2.3.4:70000"], "--listen-addr"],
    [["--metrics-addr", "9323"], "--metrics-addr"],
    [["--no-such"], "--no-such"],
    [["words"], "words"],
  ])("rejects invalid arguments with an error that names the flag (%j)", (argv, name) => {
    expect(() => parseFlags(argv, {})).toThrow(name);
  });

  test("includes the variable's name in the error when an environment variable is invalid", () => {
    expect(() => parseFlags([], { SKEIND_METRICS_ADDR: "9324" })).toThrow('SKEIND_METRICS_ADDR: "9324" must be');
  });

  test("detects unknown SKEIND_* environment variables", () => {
    const environment = { SKEIND_LOGLEVEL: "debug", SKEIND_LOG_LEVEL: "debug", SKEIND_CORE: "1", PATH: "/" };
    expect(findUnknownVariables(environment)).toEqual(["SKEIND_LOGLEVEL"]);
  });

  test("`--help` lists every flag and explains how to create a swarm", () => {
    const parsed = parseFlags(["--help"], {});
    const text = parsed.kind === "say" ? parsed.text : "";
    const names = ["state-dir", "socket", "engine-socket", "advertise-addr", "listen-addr", "data-path-addr"];
    for (const name of [...names, "host", "tlsverify", "tlscacert", "tlscert", "tlskey"]) {
      expect(text).toContain(`--${name} `);
    }
    expect(text).toContain("swarm init");
    expect(Math.max(...text.split("\n").map((line) => line.length))).toBeLessThanOrEqual(100);
  });
});
