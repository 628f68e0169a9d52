import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const packageDirectory = fileURLToPath(new URL("../", import.meta.url));

export function readme(): string {
  return readFileSync(new URL("../README.md", import.meta.url), "utf8");
}

/** Returns the replicated counter example from the README. */
export function counterExample(): string {
  return /```ts\n([\s\S]*?)```/.exec(readme())?.[1] ?? "";
}
