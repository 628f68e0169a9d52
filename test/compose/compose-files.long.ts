import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { parse } from "yaml";
import { createDataReader, loadFiles } from "../../cli/stack/files.ts";
import { getRequestedFiles, toServiceSpec } from "../../client/compose/convert/service-spec.ts";
import { checkStack } from "../../client/compose/convert/validate-stack.ts";
import {
  buildDocumentWithKey,
  everyKey,
  getDeployRequests,
  referencedFiles,
} from "../../client/compose/test/every-key.ts";
import { installDockerCompose } from "../../deploy/setup/conda-programs.ts";
import { CommandError, run } from "../../deploy/tools/command.ts";
import { parseDevices } from "../../model/labels/container.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";

/*
 * Compares how Skein and Docker Compose resolve compose files. `docker-compose config` turns each project into one file
 * in long syntax, without variables or references. Skein must deploy the same objects from that file as from the project.
 */

type Files = Readonly<Record<string, string>>;

const dockerCompose = await installDockerCompose();
const root = mkdtempSync(`${tmpdir()}/skein-compose-files-`);
afterAll(() => rmSync(root, { recursive: true }));

const readRelative = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8");
const reference = readRelative("../../docs/reference/compose.md");
const projects = parse(readRelative("projects.yml")) as Readonly<Record<string, Files>>; // The file describes its format.

async function resolveWithBoth(files: Files): Promise<{ readonly skein: unknown; readonly compose: unknown }> {
  const directory = mkdtempSync(`${root}/`);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const skein = await describeDeploy(directory, []);
  const environment = ["SET=set", `HOME=${root}`, `DOCKER_HOST=unix://${root}/unused.sock`];
  const { stdout } = await run(["env", "-i", ...environment, dockerCompose, "-p", "shop", "config"], {
    directory,
  });
  writeFileSync(join(directory, "resolved.yml"), stdout);
  return { skein, compose: await describeDeploy(directory, ["resolved.yml"]) };
}

/** Leaves out unused objects and the order of mounts, and spells out the defaults that Docker Compose adds. */
async function describeDeploy(directory: string, names: string[]): Promise<unknown> {
  const flags = { "compose-file": names, "env-file": [], profile: [] };
  const loaded = await loadFiles({ directory, environment: { SET: "set" } }, flags, { stack: "shop" });
  const { networks, externalNetworks, secrets, configs } = checkStack(loaded, "shop", createDataReader(directory));
  const services = Object.entries(loaded.compose.services ?? {}).map(([key, service]) => {
    const spec = parseServiceSpec(toServiceSpec("shop", key, loaded.compose, { secrets: [], configs: [] }));
    const { Mounts = [], Labels = {}, ...container } = spec.TaskTemplate.ContainerSpec;
    const ContainerSpec = {
      ...container,
      Labels: { ...Labels, "skein.devices": parseDevices(Labels) },
      Mounts: new Set(Mounts.map((mount) => ({ BindOptions: {}, ...mount }))),
    };
    const requested = getRequestedFiles("shop", service, loaded.compose);
    const files = [...requested.secrets, ...requested.configs].map(({ source, reference: { File } }) => ({
      ...File,
      source,
      Name: File?.Name.replace(/^\/run\/secrets\//, ""),
      objects: [...secrets, ...configs].filter(({ Name }) => Name === source),
    }));
    return [
      key,
      { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec }, files, context: service.build?.context },
    ] as const;
  });
  return { services: Object.fromEntries(services), networks, externalNetworks };
}

async function compare(files: Files, deliberate: string | undefined): Promise<void> {
  const { skein, compose } = await resolveWithBoth(files);
  if (deliberate === undefined) return expect(skein).toEqual(compose);
  expect(skein).not.toEqual(compose);
  expect(reference).toContain(deliberate);
}

test.each(Object.entries(projects))(
  "resolves %s like Docker Compose, or documents the difference",
  (_, { deliberate, ...files }) => compare(files, deliberate),
);

const sampleFiles: Files = {
  ...Object.fromEntries(Object.entries(referencedFiles).map(([path, text]) => [basename(path), text])),
  "sub/.env": "TAG=2",
};

const samples = everyKey
  .flatMap(([section, key, values]) =>
    values.map((value) => [section, key, value, buildDocumentWithKey(section, key, value)] as const),
  )
  .filter(([, , , document]) => {
    const { problems, warnings, notes = [] } = getDeployRequests(document);
    return problems === "" && warnings.length + notes.length === 0;
  });

/** The text in the reference that explains each difference. */
const deliberateKeys: Readonly<Record<string, string>> = {
  links: "A link does not set the start order",
  // Docker Compose omits its default, which is true.
  "volumes[].bind.create_host_path": "Skein creates it only if you set `create_host_path`",
};

const rejectedByCompose = [
  "version 3",
  "depends_on.gone",
  'build {"',
  'devices [{"',
  "pid null",
  'volumes[].tmpfs.mode "',
];

test.each(samples)("resolves %s %s: %j like Docker Compose", async (_section, key, value, document) => {
  const comparison = compare({ ...sampleFiles, "compose.yml": JSON.stringify(document) }, deliberateKeys[key]);
  const isRejected = rejectedByCompose.some((start) => `${key} ${JSON.stringify(value)}`.startsWith(start));
  await (isRejected ? expect(comparison).rejects.toThrow(CommandError) : comparison);
});
