import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import { run } from "../command.ts";
import { getAddConfigCommand } from "./config-file.ts";

/** Like `wg` under Ubuntu's AppArmor profile, this script opens only files whose real path is below /etc/wireguard. */
const confinedWg = `#!/bin/sh
case $(realpath "$3") in /etc/wireguard/*) ;; *) echo "fopen: Permission denied" >&2; exit 1 ;; esac
echo "$1 $2 $(stat -f -c %T "$3") $(cat "$3")"
`;

test.runIf(hasNetworkNamespaces)("passes the keys to a confined wg without writing them to the disk", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-wg-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/wg`, confinedWg, { mode: 0o755 });
  const command = ["env", `PATH=${directory}:${process.env["PATH"]}`, ...getAddConfigCommand("wg0", directory)];
  expect(await run(command, "PrivateKey = secret")).toBe("addconf wg0 tmpfs PrivateKey = secret\n");
  expect(existsSync("/etc/wireguard/skein.conf")).toBe(false);
});
