import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { run } from "../overlay-net/io/command.ts";
import { checkMachine } from "./check-machine.ts";
import { probeScript, shortfallsIn } from "./kernel-needs.ts";
import { createLogger } from "./log.ts";

const isRoot = process.getuid?.() === 0;

test("a machine that has everything lacks nothing", () => {
  expect(shortfallsIn("")).toEqual([]);
});

test("what the kernel cannot do is named, with its version and the option", () => {
  const output = [
    "vxlan\tError: Unknown device type.",
    "earlyRefusals\tError: Could not process rule: Operation not supported",
    "kernel\tLinux 5.4.0-200-generic",
    "nft-version\tnftables v1.0.6 (Lester Gooch #5)",
  ];
  const remedy = "or install its missing modules; after an upgrade of the kernel, restart the machine";
  expect(shortfallsIn(output.join("\n"))).toEqual([
    {
      text: `this machine lacks VXLAN in the kernel; found: Linux 5.4.0-200-generic; remedy: start a kernel with CONFIG_VXLAN, ${remedy}`,
      isVital: true,
    },
    {
      text:
        "this machine lacks the reject statement in the prerouting hook in the kernel; found: Linux 5.4.0-200-generic; remedy: start a kernel with " +
        `CONFIG_NFT_REJECT of Linux 5.10 or newer, ${remedy}`,
      isVital: true,
    },
  ]);
});

describe.runIf(isRoot)("with programs of its own, a machine", () => {
  let folder: string;
  const lines: string[] = [];
  const log = createLogger({ level: "info", now: () => 0, print: (line) => lines.push(JSON.parse(line).message) });
  const have = (...names: readonly string[]): void => {
    for (const name of names) {
      symlinkSync(execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim(), join(folder, name));
    }
  };

  beforeEach(() => {
    lines.length = 0;
    folder = mkdtempSync(join(tmpdir(), "skein-needs-"));
    have("unshare", "sh", "uname");
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });

  test("that has all of them is fit", async () => {
    have("ip", "nft", "iptables");
    vi.stubEnv("PATH", folder);
    await checkMachine(log, false);
    expect(lines).toEqual([]);
  });

  test("without nft is refused, unless it is in a swarm, and told once", async () => {
    have("ip");
    vi.stubEnv("PATH", folder);
    const reason =
      "this machine lacks the program nft, version 0.9.8 or newer; found: none; remedy: install or upgrade nftables";
    await expect(checkMachine(log, false)).rejects.toThrow(reason);
    expect(lines).toEqual([reason, expect.stringContaining("lacks the program iptables")]);
    await checkMachine(log, true);
    expect(lines).toHaveLength(4);
  });

  test("with an old nft is told so, and not that its kernel is old", async () => {
    have("ip", "iptables");
    const old = `[ "$1" = --version ] && echo "nftables v0.9.0 (Fearless Fosdick)" && exit
      case $1 in */24*) echo "Error: syntax error, unexpected /" >&2; exit 1 ;; esac`;
    writeFileSync(join(folder, "nft"), `#!/bin/sh\n${old}\n`);
    chmodSync(join(folder, "nft"), 0o755);
    vi.stubEnv("PATH", folder);
    await expect(checkMachine(log, false)).rejects.toThrow(
      "version 0.9.8 or newer; found: nftables v0.9.0 (Fearless Fosdick);",
    );
    expect(lines).toHaveLength(1);
  });

  test("on which namespaces cannot be made is told what to do", async () => {
    rmSync(join(folder, "unshare"));
    vi.stubEnv("PATH", folder);
    await checkMachine(log, false);
    expect(lines).toEqual([expect.stringContaining("run it as root")]);
  });

  test("keeps nothing of the look at it", async () => {
    const before = await run(["ip", "-o", "link"]);
    expect(await run(["unshare", "--net", "sh", "-c", probeScript])).toBe("");
    expect(await run(["ip", "-o", "link"])).toBe(before);
  });
});
