import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findOrInstallSops } from "../../deploy/setup/conda-programs.ts";
import { run } from "../../deploy/tools/command.ts";
import { readCodeBlocks, root } from "./code-blocks.ts";

/* Checks that the sops recipe changes no value of the .env file that it deletes. */

test.each([
  ["single quotes", "VALUE='s3cr$t'"],
  ["a comment", "VALUE=abc123 # from the payment provider"],
  ["export", "export VALUE=debug"],
  ["an escaped line break", String.raw`VALUE='first\nsecond'`],
  ["several lines", 'VALUE="-----BEGIN KEY-----\n\nc2VjcmV0\n-----END KEY-----"'],
  ["an empty line", 'VALUE="a=1\n\nb=2"'],
])(
  "keeps a value with %s",
  async (_, line) => {
    const sops = await findOrInstallSops();
    const directory = mkdtempSync(`${tmpdir()}/skein-sops-`);
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const services = "services: { web: { image: busybox, environment: [VALUE] } }";
    writeFileSync(`${directory}/compose.yml`, `name: shop\n${services}\n`);
    writeFileSync(`${directory}/.env`, `${line}\n`);
    const environment = [`--chdir=${directory}`, `PATH=${root}/bin:${dirname(sops)}:${process.env["PATH"]}`];
    const sh = async (script: string) => (await run(["env", ...environment, "sh", "-ec", script])).stdout;
    const recipe = readCodeBlocks().find(({ text }) => text.includes("sops encrypt"))?.text ?? "";
    const keys = "age-keygen -o key; export SOPS_AGE_KEY_FILE=key SOPS_AGE_RECIPIENTS=$(age-keygen -y key)";
    const before = await sh("skein stack config");
    expect(before).toMatch(/VALUE[:=] ?\S/);
    expect(await sh(`${keys}\n${recipe.replace("stack deploy", "stack config")}`)).toBe(before);
  },
  300_000,
);
