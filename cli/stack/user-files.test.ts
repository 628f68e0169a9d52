import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import { parseNetwork } from "../../client/service/spec/attachment.ts";
import { type Outcome, skein } from "../test/session.ts";

/* Tests compose files with the quirks that users introduce when they write, paste and save them. */

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-user-files-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

type Files = Readonly<Record<string, string | Uint8Array>>;

function config(compose: string | Uint8Array, files: Files = {}): Promise<Outcome> {
  for (const [name, content] of Object.entries({ "compose.yml": compose, ...files }))
    writeFileSync(join(directory, name), content);
  return skein(["stack", "config"], { host: "unix:///nowhere/skein.sock", directory });
}

async function webService(compose: string | Uint8Array, files: Files = {}): Promise<unknown> {
  const { exitCode, stdout, stderr } = await config(compose, files);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  return parse(stdout).services.web;
}

const base = "services:\n  web:\n    image: nginx\n";
const web = (line: string): string => `${base}    ${line}\n`;

test.each(["$(date)", "$?", "/v2/$1", "^/api$", "5 $ each", "$é"])(
  "keeps a dollar sign that does not start a variable: %s",
  async (value) => {
    const { stdout } = await config(web(`labels: { a: "${value}" }`));
    expect(parse(stdout).services.web.labels.a.replaceAll("$$", "$")).toBe(value);
  },
);

test.each([`\${`, `\${}`, `\${1}`, `\${A B}`])("rejects the malformed variable %s", async (value) => {
  expect((await config(web(`labels: { a: "${value}" }`))).stderr).toContain("invalid variable");
});

test.each(["[{ driver: nvidia, count: 1 }]", "[{ count: 1, capabilities: [compute] }]"])(
  "adds the `gpu` capability to a `gpus` entry that omits it: %s",
  async (gpus) => {
    expect(await webService(web(`gpus: ${gpus}`))).toEqual(
      await webService(web("gpus: [{ count: 1, capabilities: [gpu] }]")),
    );
  },
);

test("reports an error when a device reservation has no `capabilities` key", async () => {
  const { stderr } = await config(web("deploy: { resources: { reservations: { devices: [{ count: 1 }] } } }"));
  expect(stderr).toContain("capabilities: is required: add capabilities: [gpu]");
});

test.each([
  ["always", "any"],
  ["unless-stopped", "any"],
  ["no", "none"],
])("converts the restart condition `%s` to `%s`", async (input, condition) => {
  const service = await webService(web(`deploy: { restart_policy: { condition: ${input} } }`));
  expect(service).toMatchObject({ deploy: { restart_policy: { condition } } });
});

test("keeps the letter case of values in --network", () => {
  expect(parseNetwork("Name=Back,ALIAS=Www,driver-opt=Key=Value")).toEqual({
    Target: "Back",
    Aliases: ["Www"],
    DriverOpts: { Key: "Value" },
  });
});

test.each([
  ["a Markdown fence", `\`\`\`yaml\n${base}\`\`\`\n`, "1:1 not valid YAML: found a Markdown code fence"],
  [
    "a fence after prose",
    `Here is the file:\n\n\`\`\`\n${base}\`\`\`\n`,
    "3:1 not valid YAML: found a Markdown code fence",
  ],
  ["a closing fence", `${base}\`\`\`\n`, "4:1 not valid YAML: found a Markdown code fence"],
  ["no-break spaces as indentation", base.replaceAll("  ", "\u00a0\u00a0"), /2:1 .*no-break space \(U\+00A0\)/],
  ["a no-break space after a key", base.replace("image: ", "image:\u00a0"), /3:11 .*no-break space/],
  ["a trailing no-break space", base.replace("services:", "services:\u00a0"), /1:10 .*no-break space/],
  ["a no-break space before a value", web("hostname: \u00a0web"), /4:15 .*no-break space/],
  ["a no-break space before a variable", web("environment:\n      \u00a0A: b"), /5:7 .*no-break space/],
  ["a no-break space after a dash", web("command:\n      -\u00a0run"), /5:8 .*no-break space/],
  ["a no-break space after a value", base.replace("nginx", "nginx\u00a0"), /3:17 .*no-break space/],
  ["a no-break space that joins two list items", web("command:\n      - a\n       \u00a0- b"), /6:8 .*no-break space/],
  ["a zero-width space", web("labels: { a\u200b: b }"), /4:16 .*zero-width character \(U\+200B\)/],
  [
    "CR line endings",
    base.replaceAll("\n", "\r"),
    "1:10 not valid YAML: the line ends with a carriage return (CR) only",
  ],
  [
    "CR line endings after a comment",
    `# web\n${base}`.replaceAll("\n", "\r"),
    "1:6 not valid YAML: the line ends with a carriage return",
  ],
  ["a tab", base.replace("    ", "\t"), "3:1 not valid YAML: the line is indented with a tab"],
  [
    "a merge conflict",
    `${base}<<<<<<< HEAD\n    user: a\n=======\n    user: b\n>>>>>>> main\n`,
    "4:1 not valid YAML: found a Git merge conflict",
  ],
  ["UTF-16 without a byte order mark", Buffer.from(base, "utf16le"), "save it as UTF-8"],
  ["an empty file", "", "1:1 the file is empty"],
  ["a file with only comments", "# services:\n\n", "1:1 the file is empty or has only comments"],
])("reports the cause and position of a YAML mistake: %s", async (_, compose, message) => {
  const { exitCode, stderr } = await config(compose);
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(message);
});

test("accepts Markdown code fences and no-break spaces inside values", async () => {
  const service = await webService(
    web("labels:\n      a: 5\u00a0km\n      b: '\u00a0'\n      c: |\n        ```\n        x:\u00a0y"),
  );
  expect(service).toMatchObject({ labels: { a: "5\u00a0km", b: "\u00a0", c: "```\nx:\u00a0y\n" } });
});

test.each([Buffer.from("\uFEFFWHO=me", "utf16le"), Buffer.from("WHO=caf\xe9", "latin1")])(
  "rejects a .env file that is not UTF-8 (case %#)",
  async (bytes) => {
    const { exitCode, stderr } = await config(web("user: $WHO"), { ".env": bytes });
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(".env is not valid UTF-8")]);
  },
);

test("reads env files with CR line endings", async () => {
  const service = await webService(web("user: $WHO\n    env_file: app.env"), {
    ".env": "A=1\rWHO=me\r",
    "app.env": "B=2\rC=3\r",
  });
  expect(service).toMatchObject({ user: "me", environment: { B: "2", C: "3" } });
});
