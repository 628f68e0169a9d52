import { expect, test } from "vitest";
import { decodeText } from "../../text/encoding.ts";
import { parseDotenv } from "./dotenv.ts";
import { loadCompose } from "./loader.ts";
import { createParseBudget } from "./parse-budget.ts";

/* Forms that Docker Compose accepts, and that must mean the same here. */

function load(...texts: readonly string[]) {
  const files = texts.map((text, index) => ({ name: `${index}.yml`, text }));
  return loadCompose({ files, directory: "/", variables: {}, readText: () => undefined });
}

const base = 'services:\n  db: { image: a, ports: ["1:1"], environment: { DEBUG: "1", KEEP: "1" } }\n';

test.each([
  ["a merge key", "x-a: &a { ports: !reset [] }\nservices: { db: { <<: *a } }", undefined],
  ["two merge keys", "x-a: &a { ports: !reset [] }\nx-b: &b { <<: *a }\nservices: { db: { <<: [*b] } }", undefined],
  ["an alias of the service", "x-a: &a { ports: !reset [] }\nservices: { db: *a }", undefined],
  ["an alias of the value", "x-a: &a !reset []\nservices: { db: { ports: *a } }", undefined],
  ["an alias of an override", 'x-a: &a !override ["2:2"]\nservices: { db: { ports: *a } }', [2]],
  ["a merged override", 'x-a: &a { ports: !override ["2:2"] }\nservices: { db: { <<: *a } }', [2]],
  [
    "a reset before a merge key",
    'x-a: &a { ports: ["2:2"] }\nservices: { db: { ports: !reset [], <<: *a } }',
    undefined,
  ],
  ["a key that shadows the tag", 'x-a: &a { ports: !reset [] }\nservices: { db: { <<: *a, ports: ["2:2"] } }', [1, 2]],
])("applies a tag through %s", (_, override, ports) => {
  for (const { compose } of [load(base, override), load(`${base}---\n${override}\n---\n`)])
    expect(compose.services?.["db"]?.ports?.map(({ target }) => target)).toEqual(ports);
});

test("resets one variable through an anchor", () => {
  const { compose } = load(base, "x-a: &a { environment: { DEBUG: !reset null } }\nservices: { db: { <<: *a } }");
  expect(compose.services?.["db"]?.environment).toEqual({ KEEP: "1" });
});

test("normalizes the project name", () => {
  expect(load(`name: My.Shop\n${base}`)).toMatchObject({ compose: { name: "myshop" }, writtenName: "My.Shop" });
});

test("accepts an empty nameserver, and several addresses of a host", () => {
  const { compose } = load('services: { db: { image: a, dns: "", extra_hosts: ["h=10.0.0.1,10.0.0.2"] } }');
  expect(compose.services?.["db"]).toMatchObject({ dns: [], extra_hosts: ["h:10.0.0.1", "h:10.0.0.2"] });
});

test("names an unparsable line of a .env file without printing it", () => {
  const context = { variables: {}, warnings: [], budget: createParseBudget() };
  expect(() => parseDotenv([{ name: ".env", text: "A=1\n\n# note\nmy secret" }], context)).toThrow(
    /^.env:4: expected NAME=VALUE[^y]*$/,
  );
});

test("rejects bytes that are not UTF-8", () => {
  expect(() => decodeText(Uint8Array.of(0x63, 0xe9), "a.env")).toThrow("a.env is not valid UTF-8");
});
