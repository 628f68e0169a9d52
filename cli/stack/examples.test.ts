import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { parseNetworkSpec, validateNetworkSpec } from "../../model/parse/network-spec.ts";
import { parseSecretOrConfigSpec, validateSecretOrConfigSpec } from "../../model/parse/secret-spec.ts";
import { validateServiceSpec } from "../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import type { StackContent } from "../../model/stack/api.ts";
import { skein } from "../test/session.ts";
import { type Stub, startStub } from "../test/stub.ts";

/*
 * A typical compose file from the example fixtures. The `means` field holds the relevant part of the expected `stack
 * config` output. The `problem` and `warnings` fields hold the beginnings of the expected messages.
 */

interface Example {
  readonly compose: string;
  /** Other files in the compose file's directory, by name. */
  readonly files?: Readonly<Record<string, string>>;
  readonly environment?: Readonly<Record<string, string>>;
  readonly means?: object;
  readonly problem?: string | readonly string[];
  readonly warnings?: readonly string[];
}

type Objects = Readonly<
  Record<string, { readonly external?: true | { readonly name: string }; readonly name?: string }>
>;
type Compose = Readonly<Record<"networks" | "secrets" | "configs", Objects | undefined>>;

/** Creates the objects that the file declares as external. */
async function makeExternal(compose: Compose): Promise<void> {
  for (const section of ["networks", "secrets", "configs"] as const) {
    for (const [key, { external, name = key }] of Object.entries(compose[section] ?? {})) {
      if (external === undefined) continue;
      const called = external === true ? name : external.name;
      const content = section === "networks" ? ["--driver=overlay", called] : [called, fileURLToPath(import.meta.url)];
      await skein([section.slice(0, -1), "create", ...content], { host: stub.host });
    }
  }
}

const fixtureDirectory = new URL("../../client/compose/test/examples/", import.meta.url);
const examples = readdirSync(fixtureDirectory).flatMap((name) => {
  const entries = Object.entries(
    parse(readFileSync(new URL(name, fixtureDirectory), "utf8")) as Readonly<Record<string, Example>>,
  ); // The cast matches the fixture format described above.
  return entries.map(([title, example]) => [`${name}: ${title}`, example] as const);
});

let root: string;
let stub: Stub;
beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), "skein-shapes-"));
  stub = await startStub();
});
afterAll(async () => {
  rmSync(root, { recursive: true, force: true });
  await stub.stop();
});

test("has a hundred example files to test", () => {
  expect(examples.length).toBeGreaterThanOrEqual(100);
});

describe.each(examples)(
  "%s",
  (title, { compose, files = {}, environment = {}, means = {}, problem, warnings = [] }) => {
    const directory = () => join(root, title.replaceAll(/\W/g, "-"), "stack");
    const run = async (...args: readonly string[]) => {
      const options = { host: stub.host, directory: directory(), environment: { HOME: "/home/me", ...environment } };
      const { exitCode, stdout, stderr } = await skein(["stack", ...args], options);
      return {
        exitCode,
        stdout,
        said: stderr.split("\n").filter((line) => line !== "" && !line.startsWith("note: these settings")),
      };
    };

    test("produces the expected output", async () => {
      for (const [name, text] of Object.entries({ "compose.yml": compose, ...files })) {
        mkdirSync(dirname(join(directory(), name)), { recursive: true });
        writeFileSync(join(directory(), name), text);
      }
      const { exitCode, stdout, said: messages } = await run("config");
      const expected = [...warnings, ...[problem ?? []].flat()];
      expect(messages).toEqual(expected.map((text) => expect.stringContaining(text)));
      expect(exitCode).toBe(problem === undefined ? 0 : 1);
      const read = parse(stdout.replaceAll(dirname(directory()), "")) as object | null;
      expect(read ?? {}).toMatchObject(means);
    });

    if (problem !== undefined) return; // An invalid file is neither printed nor deployed.

    test("prints output that can be parsed back to the same configuration", async () => {
      const { stdout } = await run("config");
      writeFileSync(join(directory(), "printed.yml"), stdout);
      expect(await run("config", "-c", "printed.yml")).toEqual({ exitCode: 0, stdout, said: [] });
    });

    test("passes the managers' validation", async () => {
      // A deploy would otherwise warn about the volumes of the previous example.
      await stub.stop();
      stub = await startStub();
      // The cast matches the output format of `stack config`.
      await makeExternal(parse((await run("config")).stdout) as Compose);
      stub.requests.length = 0;
      const { exitCode, said: messages } = await run("deploy", "-d", "--no-build", "--resolve-image", "never", "test");
      // Ignore warnings about the stub's predefined network. Its settings can differ from the settings in the file.
      const fileWarnings = messages.filter((line) => !line.startsWith("network test_default differs"));
      expect({ exitCode, said: fileWarnings }).toEqual({
        exitCode: 0,
        said: warnings.map((text) => expect.stringContaining(text)),
      });
      // The managers resolve the IDs before they validate a service.
      const request: StackContent = JSON.parse(JSON.stringify(stub.writes()[0]?.body), (key, value) =>
        /^(Secret|Config)ID$/.test(key) ? "id" : value,
      );
      const { Networks = [], Secrets = [], Configs = [], Services = [] } = request;
      expect(Services).not.toEqual([]);
      for (const spec of Networks) validateNetworkSpec(parseNetworkSpec(spec));
      for (const spec of Secrets) validateSecretOrConfigSpec("secret", parseSecretOrConfigSpec(spec));
      for (const spec of Configs) validateSecretOrConfigSpec("config", parseSecretOrConfigSpec(spec));
      for (const { Spec } of Services) validateServiceSpec(parseServiceSpec(Spec));
    });
  },
);
