import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { getContextDirectory } from "../api/docker-context.ts";
import { setUpImageTest } from "../image/test/setup.ts";

async function selectContext(name, versionOutput) {
  const { run, directory } = await setUpImageTest();
  const PATH = join(directory, "path");
  mkdirSync(PATH);
  if (versionOutput) writeFileSync(join(PATH, "docker"), `#!/bin/sh\necho '${versionOutput}'\n`, { mode: 0o755 });
  const environment = { PATH, DOCKER_CONFIG: directory, DOCKER_HOST: "", SKEIN_HOST: "" };
  await run(["context", "create", "shop", "m1.test"], { environment });
  for (const [Name, Host] of [
    ["colima", `unix://${directory}/colima.sock`],
    ["slash", "ssh://m1.test/"],
  ]) {
    const meta = getContextDirectory(Name, "meta", environment);
    mkdirSync(meta, { recursive: true });
    writeFileSync(join(meta, "meta.json"), JSON.stringify({ Name, Endpoints: { docker: { Host } } }));
  }
  await run(["context", "use", "colima"], { environment });
  return run(["context", "use", name], { environment });
}

test.each(["20.10.24", "23.0.6"])("warns that docker %s cannot use an SSH context", async (version) => {
  expect(await selectContext("shop", `Docker version ${version}+dfsg1, build 297e128`)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(`docker ${version} cannot use the context "shop"`),
  });
});

test.each(["shop", "slash"])("suggests the previous local context after selecting %s", async (name) => {
  expect((await selectContext(name, "Docker version 20.10.24")).stderr).toContain("`skein context use colima`");
});

test.each([
  ["with docker 24", "shop", "Docker version 24.0.0, build 98fdcd7"],
  ["with Podman", "shop", "podman version 4.3.1"],
  ["without docker", "shop", ""],
  ["for the default context", "default", "Docker version 20.10.24, build 297e128"],
])("does not warn %s", async (_, name, versionOutput) => {
  expect(await selectContext(name, versionOutput)).toEqual({ exitCode: 0, stdout: `${name}\n`, stderr: "" });
});
