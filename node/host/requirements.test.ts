import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { run } from "../../overlay-net/io/command.ts";
import { hasNetworkNamespaces } from "../../test/runner/host.ts";
import { createLogger } from "../log.ts";
import { checkHost } from "./check.ts";
import { parseProbeOutput, probeScript } from "./requirements.ts";

test("reports nothing when the host meets all requirements", () => {
  expect(parseProbeOutput("")).toEqual([]);
});

test("reports a missing kernel feature with the kernel version and config option", () => {
  const output = [
    "vxlan\tError: Unknown device type.",
    "earlyRefusals\tError: Could not process rule: Operation not supported",
    "kernel\tLinux 5.4.0-200-generic",
    "nft-version\tnftables v1.0.6 (Lester Gooch #5)",
  ];
  const hint = "or install its missing modules; if the kernel was just upgraded, reboot the host";
  expect(parseProbeOutput(output.join("\n"))).toEqual([
    {
      text: `this host is missing VXLAN in the kernel; found: Linux 5.4.0-200-generic; fix: boot a kernel with CONFIG_VXLAN, ${hint}`,
      isFatal: true,
    },
    {
      text:
        "this host is missing the reject statement in the prerouting hook in the kernel; found: Linux 5.4.0-200-generic; fix: boot a kernel with " +
        `CONFIG_NFT_REJECT on Linux 5.10 or newer, ${hint}`,
      isFatal: true,
    },
  ]);
});

describe.runIf(hasNetworkNamespaces)("checkHost with stub commands", () => {
  let directory: string;
  const lines: string[] = [];
  const log = createLogger({ level: "info", now: () => 0, print: (line) => lines.push(JSON.parse(line).message) });
  const installCommands = (...names: readonly string[]): void => {
    for (const name of names) {
      symlinkSync(execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim(), join(directory, name));
    }
  };

  beforeEach(() => {
    lines.length = 0;
    directory = mkdtempSync(join(tmpdir(), "skein-needs-"));
    installCommands("unshare", "sh", "uname");
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });

  test("logs no problems when all required commands are installed", async () => {
    installCommands("ip", "nft", "iptables");
    vi.stubEnv("PATH", directory);
    await checkHost(log, false);
    expect(lines).toEqual([]);
  });

  test("treats a missing `nft` command as fatal only if the node has not joined a swarm yet", async () => {
    installCommands("ip");
    vi.stubEnv("PATH", directory);
    const reason =
      "this host is missing the nft command, version 0.9.8 or newer; found: none; fix: install or upgrade nftables";
    await expect(checkHost(log, false)).rejects.toThrow(reason);
    expect(lines).toEqual([reason, expect.stringContaining("is missing the iptables command")]);
    await checkHost(log, true);
    expect(lines).toHaveLength(4);
  });

  test("reports that `nft` is outdated when it prints a syntax error", async () => {
    installCommands("ip", "iptables");
    const old = `[ "$1" = --version ] && echo "nftables v0.9.0 (Fearless Fosdick)" && exit
      case $1 in */24*) echo "Error: syntax error, unexpected /" >&2; exit 1 ;; esac`;
    writeFileSync(join(directory, "nft"), `#!/bin/sh\n${old}\n`);
    chmodSync(join(directory, "nft"), 0o755);
    vi.stubEnv("PATH", directory);
    await expect(checkHost(log, false)).rejects.toThrow(
      "version 0.9.8 or newer; found: nftables v0.9.0 (Fearless Fosdick);",
    );
    expect(lines).toHaveLength(1);
  });

  test("suggests running as root when namespaces cannot be created", async () => {
    rmSync(join(directory, "unshare"));
    vi.stubEnv("PATH", directory);
    await checkHost(log, false);
    expect(lines).toEqual([expect.stringContaining("run skeind as root")]);
  });

  test("leaves nothing behind on the host after probing", async () => {
    const before = await run(["ip", "-o", "link"]);
    expect(await run(["unshare", "--net", "sh", "-c", probeScript])).toBe("");
    expect(await run(["ip", "-o", "link"])).toBe(before);
  });
});
