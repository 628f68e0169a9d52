import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { build } from "rolldown";
import { afterAll, beforeAll, expect, test } from "vitest";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { unpackFromSuite } from "../../deploy/setup/debian-suite.ts";
import { until } from "../../deploy/tools/until.ts";
import { startVm, type Vm } from "../../deploy/vm/vm.ts";
import type { StepName } from "./apparmor-guest.ts";

/*
 * Runs the code that starts wg and unshare in a virtual machine, which enforces profiles like those of Ubuntu 25.04. A
 * lab cannot do this, because its kernel may lack AppArmor, and profiles would apply to the whole host.
 */

let directory: string | undefined;
let vm: Vm | undefined;

beforeAll(async () => {
  const apparmor = await unpackFromSuite("bookworm", ["apparmor"]);
  directory = await mkdtemp(`${tmpdir()}/skein-apparmor-`);
  // Bundle the code, because stripping its types is slow on an emulated CPU.
  await build({
    input: `${import.meta.dirname}/apparmor-guest.ts`,
    platform: "node",
    output: { file: `${directory}/guest.cjs`, format: "cjs" },
  });
  await cp(`${repositoryRoot}/node_modules/@koromix`, `${directory}/node_modules/@koromix`, { recursive: true });
  await cp(`${import.meta.dirname}/apparmor.profile`, `${directory}/profile`);
  await cp(`${apparmor}/sbin/apparmor_parser`, `${directory}/apparmor_parser`);
  const script = `
    mount -t securityfs securityfs /sys/kernel/security
    ${directory}/apparmor_parser --skip-cache --replace ${directory}/profile
    ${process.execPath} ${directory}/guest.cjs
  `;
  const started = await startVm({ script, directories: [directory, dirname(process.execPath)] });
  vm = started;
  await until({ what: "the steps in the VM", timeoutMs: 840_000, everyMs: 200 }, async () => {
    const isFinished = started.output.includes("all steps finished");
    if (!isFinished && !started.isRunning) throw new Error(`the VM stopped early:\n${started.output}`);
    return isFinished;
  });
}, 900_000);

afterAll(async () => {
  await vm?.cutPower();
  if (directory !== undefined) await rm(directory, { recursive: true, force: true });
});

test.each<[string, StepName, RegExp]>([
  ["denies wg a file in /run (negative control)", "wgWithFileInRun", /failed: .*fopen: Permission denied/],
  [
    "denies a mount to the command of a plain unshare (negative control)",
    "plainUnshare",
    /failed: .*permission denied/,
  ],
  ["configures two WireGuard devices that exchange packets", "tunnel", /ok: .*1 packets received/],
  ["keeps wg confined inside Skein's mount namespace", "wgInsideUnshare", /failed: .*fopen: Permission denied/],
  ["passes the check of the kernel's network features", "hostCheck", /ok: 0 problems/],
  ["confines the commands of a move to the volume", "move", /ok: ro.*nosymfollow/],
  ["confines restic to the volume", "backup", /ok: restic \d/],
])("%s", (_, step, outcome) => {
  expect(vm?.output.split("\n").find((line) => line.startsWith(`${step} `))).toMatch(outcome);
});
