import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parseFlags } from "../flags.ts";
import { checkPlatform } from "./platform.ts";
import { renderUnit } from "./unit-file.ts";

const template = (name: string): string =>
  readFileSync(new URL(`../../deploy/systemd/${name}`, import.meta.url), "utf8");

describe("renderUnit", () => {
  test.each(["skeind.service", "skeind-clear.service"])(
    "writes the path of the installed binary into the systemd unit (%s)",
    (name) => {
      const unit = renderUnit(template(name), { program: "/opt/my 100% $&/bin/skeind" });
      expect(unit).toContain('\nExecStart="/opt/my 100%% $&/bin/skeind" --state-dir');
      expect(unit).not.toContain("/usr/bin/skeind");
      expect(unit).not.toContain("PATH=");
    },
  );

  test("adds the Node.js directory to PATH when Node.js is not bundled", () => {
    const unit = renderUnit(template("skeind.service"), { program: "/opt/skeind", nodeDirectory: "/opt/node/bin" });
    expect(unit).toContain('\nEnvironment="PATH=/opt/node/bin:/usr/local/sbin:');
  });

  test.each(['/a"b', "/a\\b", "/a\nUser=nobody"])("rejects the unsupported installation path %j", (program) => {
    expect(() => renderUnit(template("skeind.service"), { program })).toThrow("install into a path without quotes");
  });
});

test("rejects `--install-systemd` combined with other flags", () => {
  expect(parseFlags(["--install-systemd"], {})).toEqual({ kind: "install-systemd" });
  expect(() => parseFlags(["--install-systemd", "--log-level", "debug"], {})).toThrow("/etc/default/skeind");
});

describe("checkPlatform", () => {
  test("accepts the platform that the tests run on", () => {
    expect(() => checkPlatform(process)).not.toThrow();
  });

  test("rejects 32-bit ARM", () => {
    expect(() => checkPlatform({ platform: "linux", arch: "arm" })).toThrow("linux/arm: skeind requires 64-bit Linux");
  });

  test("reports which native package is missing when npm has not installed it", () => {
    const arch = process.arch === "x64" ? "arm64" : "x64";
    expect(() => checkPlatform({ platform: "linux", arch })).toThrow(`@koromix/koffi-linux-${arch} is missing`);
  });
});
