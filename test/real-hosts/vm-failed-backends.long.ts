import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { build } from "rolldown";
import { expect, onTestFinished, test } from "vitest";
import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { until } from "../../deploy/tools/until.ts";
import { prepareRootTree } from "../../deploy/vm/root-tree.ts";
import { startVm } from "../../deploy/vm/vm.ts";

test("retries and resets connections on the oldest supported kernel", async () => {
  const kernel = await prepareRootTree({ suite: "bullseye", architecture: "amd64" });
  const directory = await mkdtemp(`${tmpdir()}/skein-failed-backends-`);
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  // Bundle the code, because stripping its types is slow on an emulated CPU.
  await build({
    input: `${import.meta.dirname}/failed-backends-guest.ts`,
    platform: "node",
    output: { file: `${directory}/guest.mjs` },
  });
  await cp(`${repositoryRoot}/node_modules/@koromix`, `${directory}/node_modules/@koromix`, { recursive: true });
  const script = `${process.execPath} ${directory}/guest.mjs; echo "guest exited"; exec cat`;
  const vm = await startVm({ kernel, script, directories: [directory, dirname(process.execPath)] });
  onTestFinished(() => vm.cutPower());
  await until(
    { what: "the checks in the VM", timeoutMs: 600_000, everyMs: 1_000 },
    async () => !vm.isRunning || vm.output.includes("guest exited"),
  );
  expect(vm.output).toContain("all checks passed on Linux 5.10.");
});
