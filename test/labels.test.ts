import { globSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import Fastify from "fastify";
import { afterAll, expect, test } from "vitest";
import { parse } from "yaml";
import { loadCompose } from "../client/compose/load/loader.ts";
import { createComposeSchema } from "../client/compose/schema/json-schema.ts";
import { toSkeinLabels } from "../client/compose/schema/skein-keys.ts";
import { nodeLabels, secretLabels, swarmLabels } from "../model/labels/table/cluster.ts";
import { containerLabels } from "../model/labels/table/container.ts";
import { parseDeclared } from "../model/labels/table/read.ts";
import { routeSettings } from "../model/labels/table/route.ts";
import { serviceSections } from "../model/labels/table/service.ts";
import type { Declaration, LabelTable } from "../model/labels/table/value-types.ts";

const root = fileURLToPath(new URL("../", import.meta.url));
const pagePath = `${root}docs/reference/labels.md`;
const page = readFileSync(pagePath, "utf8");
const tables: Readonly<Record<string, LabelTable>> = {
  ...serviceSections,
  routes: Object.fromEntries(Object.entries(routeSettings).map(([key, each]) => [`skein.http.${key}`, each])),
  container: containerLabels,
  node: nodeLabels,
  secret: secretLabels,
  swarm: swarmLabels,
};

function formatRow([name, { type, description, alias, ...declared }]: readonly [string, Declaration]): string {
  const isClosed = type.choices !== undefined && type.pattern === undefined;
  const values = isClosed
    ? type.choices.map((choice) => `\`${choice}\``).join(", ")
    : type.expected.split(/; (?=the check|check its)/)[0];
  const defaults = [declared.default && `\`${declared.default}\``, declared.defaultNote].filter(Boolean);
  const aliasNote = alias === undefined ? "" : `. Beside nested keys, write \`${alias}\``;
  const cells = [`\`${name}\``, values?.replaceAll("*", "\\*"), defaults.join(", ") || "none", description + aliasNote];
  return `| ${cells.join(" | ")} |\n`;
}

test("docs/reference/labels.md matches the declarations (regenerate it with `vitest --update`)", async () => {
  const used: string[] = [];
  const generated = page.replace(/(<!-- table: (\w+) -->\n\n)((\|.*\n)+\n)?/g, (_, marker, key) => {
    used.push(key);
    const rows = Object.entries(tables[key] ?? {}).map(formatRow);
    return `${marker}| Label | Values | Default | Description |\n| --- | --- | --- | --- |\n${rows.join("")}\n`;
  });
  expect(used.sort()).toEqual(Object.keys(tables).sort());
  await expect(generated).toMatchFileSnapshot(pagePath);
});

test("every default is a valid value", () => {
  for (const [name, declaration] of Object.values(tables).flatMap((table) => Object.entries(table)))
    expect(() => parseDeclared(declaration, undefined, name)).not.toThrow();
});

test("converts the `x-skein` example in the documentation to the expected labels", () => {
  const [, example = ""] = /```yaml\n([\s\S]*?)```/.exec(page) ?? [];
  const files = [{ name: "compose.yaml", text: example }];
  const { compose } = loadCompose({ files, directory: "/stack", variables: {}, readText: () => "" });
  expect(toSkeinLabels(compose.services?.["db"]?.["x-skein"])).toEqual({
    "skein.on-lost": "fence",
    "skein.restart.max-delay": "2m",
  });
});

// Fastify includes the Ajv validator.
const validator = Fastify({
  ajv: {
    customOptions: {
      coerceTypes: false,
      removeAdditional: false,
      useDefaults: false,
      strictTypes: false,
      allowMatchingProperties: true,
    },
  },
});
validator.post("/", { schema: { body: createComposeSchema() } }, async () => "valid");
afterAll(() => validator.close());

async function checkFile(text: string): Promise<string> {
  const payload = parse(text, { merge: true, logLevel: "silent", uniqueKeys: false });
  return (await validator.inject({ method: "POST", url: "/", payload })).body;
}

const checkSettings = (settings: string): Promise<string> => checkFile(`services: { web: { x-skein: ${settings} } }`);

test("the JSON Schema accepts the compose files of the manual and the examples", async () => {
  const read = (file: string): string => readFileSync(`${root}${file}`, "utf8");
  const blocks = globSync(["docs/**/*.md", "README.md"], { cwd: root })
    .flatMap((file) => [...read(file).matchAll(/^```ya?ml\n([\s\S]*?)^```/gm)].map(([, text = ""]) => text))
    .concat(globSync("deploy/examples/**/*.y*ml", { cwd: root }).map(read))
    .filter((text) => /^services:/m.test(text) && text.includes("x-skein"));
  expect(blocks.length).toBeGreaterThan(10);
  for (const text of blocks) expect(await checkFile(text), text).toBe("valid");
});

test.each([
  "{ restart.max-delay: 2m, backup: off, stopped: yes }",
  "{ standby: { every: 1m, mode: live }, canary: 1, canary.traffic: 0% }",
  "{ ready: { tcp: 5432, interval: $INTERVAL }, release: { command: [migrate, up] } }",
  "{ http: { host: [a.test], port: 80, compress: true, api: { host: b.test, port: 81, allow: off } } }",
])("the JSON Schema accepts %s", async (settings) => {
  expect(await checkSettings(settings)).toBe("valid");
});

test.each([
  "{ on-lots: keep }",
  "{ on-lost: wait }",
  "{ restart: { max-delay: soon } }",
  "{ backup: { shedule: '@daily' } }",
  "{ standby: always }",
  "{ http: { host: a.test, prot: 80 } }",
  "{ http: { api: { host: a.test, protocol: ftp } } }",
])("the JSON Schema rejects %s", async (settings) => {
  expect(await checkSettings(settings)).toContain("FST_ERR_VALIDATION");
});

test("names the closest key for a typing error under `x-skein`", () => {
  const text = "services: { web: { image: web, x-skein: { canary: { replicas: 1, promote_after: 1m } } } }";
  const files = [{ name: "compose.yaml", text }];
  expect(() => loadCompose({ files, directory: "/stack", variables: {}, readText: () => "" })).toThrow(
    "did you mean canary.promote-after?",
  );
});
