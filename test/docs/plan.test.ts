import { expect, test } from "vitest";
import { parseCodeBlocks } from "./code-blocks.ts";
import { planBlock } from "./plan.ts";

const planPage = (markdown: string) => parseCodeBlocks("page.md", markdown).map(planBlock);
const formatBlock = (text: string, language = ""): string => `\`\`\`${language}\n${text}\n\`\`\`\n`;

test("finds indented and fenced code blocks inside lists, but ignores the continuation lines of list items", () => {
  const markdown =
    "Run:\n\n    skein node ls\n\n1. Then:\n\n   ```sh\n   skein info\n   ```\n\n- Item\n\n    more text\n";
  expect(parseCodeBlocks("page.md", markdown)).toEqual([
    { location: "page.md:3", language: "", text: "skein node ls\n" },
    { location: "page.md:7", language: "sh", text: "skein info\n" },
  ]);
});

test("runs a block of `docker` and `skein` commands without requiring a recipe", () => {
  expect(planPage(formatBlock("docker node ls # all nodes\nskein node inspect \\\n  w1"))).toMatchObject([
    { kind: "in-process", script: { commands: ["docker node ls", "skein node inspect w1"] } },
  ]);
});

test.each([
  "systemctl restart skeind",
  "docker node ls | sudo tee nodes",
  "docker -H tcp://192.0.2.1:2376 info",
  "skein swarm reconnect 192.0.2.1",
  "skein swarm init --force-new-cluster --advertise-addr 192.0.2.1",
  "skein swarm backup /var/lib/swarm.age",
  '{ "live-restore": true }',
])("rejects a block that is neither runnable nor excluded: %s", (text) => {
  expect(() => planPage(formatBlock(text))).toThrow("page.md:1: cannot run");
});

test('excludes blocks that have a "not run" comment or the language "text"', () => {
  const markdown = `<!-- not run: needs systemd -->\n\n${formatBlock("systemctl restart skeind")}\n${formatBlock("ID NAME", "text")}`;
  expect(planPage(markdown)).toEqual([
    { kind: "excluded", reason: "needs systemd" },
    { kind: "excluded", reason: "output or a diagram" },
  ]);
});

test("runs the remaining commands of a block when one command is excluded", () => {
  expect(planPage(formatBlock("skein dashboard\nskein node ls"))).toMatchObject([
    { script: { commands: ["skein node ls"] } },
  ]);
});
