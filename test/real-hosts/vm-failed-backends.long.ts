import { cp, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { build } from "rolldown";
import { expect, onTestFinished, test } from "vitest";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { until } from "../../deploy/tools/until.ts";
import { prepareRootTree } from "../../deploy/vm/root-tree.ts";
import { startVm } from "../../deploy/vm/vm.ts";
import { failureScenarios } from "../../overlay-net/io/test/failure-scenarios.ts";

test("retries and resets connections on the oldest supported kernel", async () => {
  const kernel = await prepareRootTree({ suite: "bullseye", architecture: "amd64" });
  const directory = await mkdtemp(`${tmpdir()}/skein-failed-backends-`);
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  // Bundle the code, because stripping its types is slow on an emulated CPU.
  await build({
    input: {
      guest: `${import.meta.dirname}/failed-backends-guest.ts`,
      agent: `${repositoryRoot}/overlay-net/io/test/agent.ts`,
    },
    platform: "node",
    output: { dir: directory, entryFileNames: "[name].mjs", chunkFileNames: "[name].mjs" },
  });
  await symlink("agent.mjs", `${directory}/agent.ts`);
  await cp(`${repositoryRoot}/node_modules/@koromix`, `${directory}/node_modules/@koromix`, { recursive: true });
  const script = `${process.execPath} ${directory}/guest.mjs`;
  const vm = await startVm({ kernel, script, directories: [directory, dirname(process.execPath)] });
  onTestFinished(() => vm.cutPower());
  await until(
    { what: "the scenarios in the VM", timeoutMs: 1_500_000, everyMs: 1_000 },
    async () => !vm.isRunning || /all scenarios finished.*\n/.test(vm.output),
  );
  expect(vm.output).toContain("finished on Linux 5.10.");
  for (const name of Object.keys(failureScenarios)) expect(vm.output).toContain(`${name}: ok`);
}, 1_800_000);
