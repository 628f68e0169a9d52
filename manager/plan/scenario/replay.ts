import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { TestLeaderOptions } from "./leader.ts";
import { ScenarioRunner } from "./runner.ts";

const directory = new URL("./", import.meta.url);

export const scenarioFiles: readonly string[] = readdirSync(directory).filter((name) => name.endsWith(".txt"));

export function readScenario(file: string): string {
  return readFileSync(new URL(file, directory), "utf8");
}

export function writeScenario(file: string, text: string): void {
  writeFileSync(new URL(file, directory), text);
}

/** Runs the scenario's commands on a new leader, and returns the scenario with their actual output. */
export function replay(text: string, options: TestLeaderOptions): string {
  return run(new ScenarioRunner(options), text);
}

export function run(script: ScenarioRunner, text: string): string {
  return text.replace(/^([a-z]+.*)\n----\n((?:.+\n)*)/gm, (_, line: string) => `${line}\n----\n${script.run(line)}\n`);
}
