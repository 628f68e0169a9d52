import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { cacheDirectory } from "../../deploy/images/cache.ts";
import reference from "./durations.json" with { type: "json" };
import { listNeeds } from "./needs.ts";
import type { Part } from "./select.ts";

/** Seconds by part name. */
export type Durations = Readonly<Record<string, number>>;

/** The durations of durations.json, which are the same on every host. */
export const referenceDurations: Durations = reference;

const localFile = `${cacheDirectory}/durations.json`;

/** Returns the durations that were measured on this host, and those of durations.json for the other parts. */
export function readDurations(): Durations {
  try {
    return { ...reference, ...JSON.parse(readFileSync(localFile, "utf8")) };
  } catch {
    return reference; // No part has run on this host.
  }
}

export function saveDurations(measured: Durations): void {
  try {
    mkdirSync(cacheDirectory, { recursive: true });
    writeFileSync(localFile, `${JSON.stringify({ ...readDurations(), ...measured }, undefined, 2)}\n`);
  } catch {
    // The cache belongs to root after a run with sudo. That must not fail another user's run.
  }
}

/** Describes a part for `--list`. The duration is always that of the whole part. */
export function formatPart(part: Part, durations: Durations, showsFiles: boolean): string {
  const fileNeeds = [...new Set(part.files.flatMap(listNeeds))].filter((need) => !part.needs.includes(need));
  const details = [
    part.what,
    ...(part.needs.length > 0 ? [`requires ${part.needs.join(", ")}`] : []),
    ...(fileNeeds.length > 0 ? [`some files require ${fileNeeds.join(", ")}`] : []),
    ...(showsFiles ? part.files : []),
  ];
  const start = `${part.name.padEnd(20)} ${describeDuration(part, durations).padStart(10)}  `;
  return start + details.join(`\n${" ".repeat(start.length)}`);
}

/** Returns the part's duration, or else the duration of the same tests on the default engine. */
export function estimateSeconds(name: string, durations: Durations): number | undefined {
  return durations[name] ?? durations[name.replace("newest:", "e2e:")];
}

/** "~" marks an estimate. */
function describeDuration({ name }: Part, durations: Durations): string {
  const seconds = estimateSeconds(name, durations);
  if (seconds === undefined) return "unmeasured";
  return `${name in durations ? "" : "~"}${formatDuration(seconds)}`;
}

function formatDuration(seconds: number): string {
  return seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}
