import { describe, expect, test } from "vitest";
import { longSeeds, parseSeeds, quickSeeds } from "../seeds.ts";
import { generateSequence } from "./sequence.ts";

const generateCommandLines = (seeds: readonly number[]): string =>
  seeds.flatMap((seed) => generateSequence(seed).steps.map(({ line }) => line)).join("\n");

const commonCommands = [
  ...["network create", "network rm", "network connect", "stack deploy", "stack rm"],
  ...["service create", "service update", "service rm"],
  ...["run", "create", "stop", "start", "rename", "rm"],
].map((command) => `docker ${command} `);
const commonFlags = ["-job ", "--publish mode=host", "--hostname", "--alias"];

describe("generated sequences", () => {
  test("are identical for the same seed, and differ for different seeds", () => {
    expect(generateSequence(7)).toEqual(generateSequence(7));
    const withoutNames = parseSeeds("1-50").map((seed) => generateCommandLines([seed]).replace(/\d+/g, ""));
    expect(new Set(withoutNames).size).toBe(50);
  });

  test("cover every common command when generated from the seeds of `npm test`", () => {
    const lines = generateCommandLines(quickSeeds);
    expect([...commonCommands, ...commonFlags].filter((text) => !lines.includes(text))).toEqual([]);
  });

  test("also cover the rare commands when generated from the seeds of `test:long`", () => {
    const lines = generateCommandLines(parseSeeds(longSeeds));
    const rare = [
      "--network-alias",
      ...["service scale", "service rollback", "service logs", "service ps", "service ls", "--force", "global-job"],
      ...["--network-add", "--network-rm", "--publish-add", "--publish-rm", "--constraint-add", "--prune", "/missing"],
      ...["network disconnect", "docker kill", "docker restart", "docker update", "docker port", "--ip", "127.0.0.1:"],
    ];
    expect([...commonCommands, ...commonFlags, ...rare].filter((text) => !lines.includes(text))).toEqual([]);
  });

  test("share no port or subnet, so that they can run in one cluster", () => {
    const resources = parseSeeds("0-255").flatMap((seed) => [
      ...(generateSequence(seed).steps.at(-1)?.ports ?? []),
      ...new Set(generateCommandLines([seed]).match(/[\d.]+\/24/g)),
    ]);
    expect(new Set(resources).size).toBe(resources.length);
  });
});

describe("SEEDS", () => {
  test("accepts numbers and ranges", () => {
    expect(parseSeeds("7,20-22")).toEqual([7, 20, 21, 22]);
  });

  test.each(["", "a", "3-1", "1,,2", "-1"])("rejects the invalid value %j", (text) => {
    expect(() => parseSeeds(text)).toThrow(/^invalid SEEDS/);
  });
});
