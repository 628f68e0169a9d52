import { expect, test } from "vitest";
import {
  boolFlag,
  bytesFlag,
  cpusFlag,
  durationFlag,
  floatFlag,
  parseFlags,
  stringFlag,
  stringListFlag,
  uintFlag,
} from "./flag.ts";

const flags = {
  name: stringFlag("a name", "n"),
  count: uintFlag("a count"),
  ratio: floatFlag("a ratio"),
  env: stringListFlag("many", { short: "e" }),
  detach: boolFlag("a switch", "d"),
  quiet: boolFlag("another", "q"),
  delay: durationFlag("a time"),
  memory: bytesFlag("a size"),
  cpu: cpusFlag("cores"),
};
const read = (line: string, stop = false) => parseFlags(flags, line.split(" "), stop);

test.each([
  ["--name x", { name: "x" }],
  ["--name=x=y", { name: "x=y" }],
  ["-n x", { name: "x" }],
  ["-nx", { name: "x" }],
  ["-n=x", { name: "x" }],
  ["--name --count", { name: "--count" }],
  ["-e A=1 -eB=2 --env C", { env: ["A=1", "B=2", "C"] }],
  ["-dq", { detach: true, quiet: true }],
  ["--detach=false", { detach: false }],
  ["-dnx", { detach: true, name: "x" }],
  ["--count 0", { count: 0 }],
  ["--ratio .5", { ratio: 0.5 }],
  ["--delay 1m30s", { delay: 90e9 }],
  ["--memory 1.5g", { memory: 1_610_612_736 }],
  ["--cpu 0.1", { cpu: 100_000_000 }],
])("%s", (line, expected) => {
  expect(read(line).values).toMatchObject(expected);
});

test("accepts flags between arguments, up to --", () => {
  expect(read("a -d b -- -q")).toMatchObject({ rest: ["a", "b", "-q"], values: { detach: true, quiet: undefined } });
});

test("passes flags that follow the image name to the container's command", () => {
  expect(read("-d image -q --name x", true)).toMatchObject({
    rest: ["image", "-q", "--name", "x"],
    values: { detach: true },
  });
});

test.each([
  ["--nope", "unknown flag: --nope"],
  ["--nmae x", "unknown flag: --nmae (did you mean --name?)"],
  ["-x", "unknown shorthand flag: 'x' in -x"],
  ["--name", "flag needs an argument: --name"],
  ["-n", "flag needs an argument: 'n' in -n"],
  ["--count -1", 'invalid argument "-1" for "--count" flag'],
  ["--count 1.5", 'invalid argument "1.5" for "--count" flag'],
  ["--detach=maybe", 'invalid argument "maybe" for "--detach" flag'],
  ["--delay 5", 'invalid argument "5" for "--delay" flag: invalid duration'],
  ["--memory 1x", 'invalid size "1x"'],
  ["--cpu 0.1234567891", 'invalid number of CPUs "0.1234567891"'],
])("rejects %s", (line, message) => {
  expect(() => read(line)).toThrow(message);
});
