import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import manifest from "../../package.json" with { type: "json" };
import { repositoryRoot } from "../lab/plan.ts";
import { findOrInstallActionlint, findOrInstallShellcheck } from "../setup/conda-programs.ts";
import { run } from "../tools/command.ts";

interface Workflow {
  readonly jobs: Readonly<
    Record<string, { readonly steps: readonly { readonly run?: string; readonly uses?: string }[] }>
  >;
}

const files = globSync(`${repositoryRoot}/.github/workflows/*.yml`);

test("actionlint accepts the workflows, and ShellCheck accepts install.sh", async () => {
  const shellcheck = await findOrInstallShellcheck();
  const example = `${repositoryRoot}/deploy/examples/shop/.github/workflows/deploy.yml`;
  await run([await findOrInstallActionlint(), `-shellcheck=${shellcheck}`, ...files, example]);
  await run([shellcheck, `${import.meta.dirname}/install.sh`]);
});

test("the workflows run only npm scripts, and actions that are pinned to a commit", () => {
  // actionlint validates the structure that this cast assumes.
  const jobs = files.flatMap((file) => Object.values((parse(readFileSync(file, "utf8")) as Workflow).jobs));
  const steps = jobs.flatMap((job) => job.steps);
  expect(steps.length).toBeGreaterThan(10);
  for (const { run: line = "", uses } of steps) {
    if (uses === undefined)
      expect(Object.keys(manifest.scripts), line).toContain(/^(?:sudo )?npm (?:run )?(\S+)[^;&|\n]*$/.exec(line)?.[1]);
    else expect(uses).toMatch(/^(actions\/[\w-]+|mamba-org\/setup-micromamba)@[\da-f]{40}$/);
  }
});
