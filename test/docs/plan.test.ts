import { expect, test } from "vitest";
import { parseCodeBlocks } from "./code-blocks.ts";
import { planBlock } from "./plan.ts";

const plansOf = (markdown: string) => parseCodeBlocks("page.md", markdown).map(planBlock);
const fenced = (text: string, language = ""): string => `\`\`\`${language}\n${text}\n\`\`\`\n`;

test("finds fenced blocks in lists and indented blocks, but not the continuation of a list item", () => {
  const markdown =
    "Run:\n\n    skein node ls\n\n1. Then:\n\n   ```sh\n   skein info\n   ```\n\n- Item\n\n    more text\n";
  expect(parseCodeBlocks("page.md", markdown)).toEqual([
    { location: "page.md:3", language: "", text: "skein node ls\n" },
    { location: "page.md:7", language: "sh", text: "skein info\n" },
  ]);
});

test("runs a new block of docker and skein commands without any entry", () => {
  expect(plansOf(fenced("docker node ls # all nodes\nskein node inspect \\\n  w1"))).toMatchObject([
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
])("rejects a new block that is neither runnable nor excluded: %s", (text) => {
  expect(() => plansOf(fenced(text))).toThrow("page.md:1: no test can run");
});

test("excludes a block with a reason above it, and a block of text", () => {
  const markdown = `<!-- not run: needs systemd -->\n\n${fenced("systemctl restart skeind")}\n${fenced("ID NAME", "text")}`;
  expect(plansOf(markdown)).toEqual([
    { kind: "excluded", reason: "needs systemd" },
    { kind: "excluded", reason: "output or a diagram" },
  ]);
});

test("still runs the other commands of a block with an excluded command", () => {
  expect(plansOf(fenced("skein dashboard\nskein node ls"))).toMatchObject([
    { script: { commands: ["skein node ls"] } },
  ]);
});
