import fc from "fast-check";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { createParseBudget } from "./parse-budget.ts";
import { readYaml } from "./read-yaml.ts";

function read(text: string): unknown {
  const diagnostics = { errors: [], warnings: [], budget: createParseBudget() };
  const setting = { directory: "/", variables: {}, readText: () => undefined, ...diagnostics };
  return readYaml({ name: "compose.yml", path: "/compose.yml", text }, setting)[0]?.value;
}

test("round-trips any value through YAML", () => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      expect(read(stringify(value))).toEqual(parse(stringify(value)));
    }),
  );
});

test.each([
  "a: &a { x: 1, y: 2 }\nb: { <<: *a, y: 3 }\nc: { y: 3, <<: *a }",
  "a: &a { x: 1 }\nb: &b { x: 2, y: 2 }\nc: { <<: [*a, *b] }\nd: { <<: *a, <<: *b }\ne: { <<: { z: 1 } }",
  "a: &a { x: 1 }\nb: &b { <<: *a, y: 2 }\nc: { <<: *b, x: 3 }",
  "a: &a 1\nb: *a\nc: &a 2\nd: *a\ne: [*a, &f [*a], *f]",
  "&k key: 1\nother: *k\nb: { *k : 2 }\n80: x\n~: y\ntrue: z\n? long\n: w",
  '"<<": 1\n"__proto__": 2\nconstructor: 3',
  "",
])("resolves anchors and merge keys like the YAML library: %j", (text) => {
  expect(read(text)).toEqual(parse(text, { merge: true, uniqueKeys: false }));
});

test.each([
  ["a: 1\nb: 2\na: 3", "compose.yml:3:1 not valid YAML: Map keys must be unique"],
  ["a: *b", "compose.yml:1:4 not valid YAML: anchor &b must be defined before it is used"],
  ["a: &a [*a]", "compose.yml:1:8 not valid YAML: anchor &a must be defined before it is used"],
  ["a: { <<: 1 }", "compose.yml:1:6 a: << requires a mapping, not 1"],
  ["[a]: 1", "compose.yml:1:1 not valid YAML: a key must be a string"],
  [
    `a: ${"[".repeat(101)}${"]".repeat(101)}`,
    "not valid YAML: lists and mappings are nested more than 100 levels deep",
  ],
  [`a: ${"[".repeat(50_000)}`, "not valid YAML"],
  [`[${"a,".repeat(10_001)}]`, "compose.yml:1:1 not valid YAML: a list or mapping has more than 10000 entries"],
  ["#".repeat(1024 * 1024 + 1), "compose.yml: file is longer than 1048576 characters"],
])("rejects invalid YAML input: %.50j", (text, message) => {
  expect(() => read(text)).toThrow(message);
});
