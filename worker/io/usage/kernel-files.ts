import { readFileSync } from "node:fs";
import type { Counters } from "../../../model/usage/usage.ts";

/** Counters and bytes in use at one moment. */
export interface Reading {
  readonly counters: Counters;
  readonly memory: number;
}

/** The unit of times under /proc. */
export const ticksPerSecond = 100;

/**
 * "" if the process has just ended, or the kernel lacks the controller. Read synchronously, because the kernel answers from
 * memory, and handing the work to another thread costs more than doing it.
 */
export function kernelText(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** The number in the pattern's first group, or 0. */
export function numberIn(text: string, pattern: RegExp): number {
  return Number(pattern.exec(text)?.[1] ?? 0);
}

/** The bytes of the chosen interfaces in a `net/dev` file. */
export function trafficIn(text: string, isChosen: (name: string) => boolean): Pick<Counters, "received" | "sent"> {
  const traffic = { received: 0, sent: 0 };
  for (const match of text.matchAll(/^ *(\S+): *(\d+)(?: +\d+){7} +(\d+)/gm)) {
    if (!isChosen(match[1] ?? "")) continue;
    traffic.received += Number(match[2]);
    traffic.sent += Number(match[3]);
  }
  return traffic;
}
