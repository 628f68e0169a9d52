import { escapeLine } from "../../client/text/escape.ts";
import type { ChangePreview } from "../../model/api/volume-responses.ts";
import { type Context, createUsageError } from "../command.ts";
import { boolFlag } from "../flag.ts";

export const dryRunFlag = boolFlag("Check the command and show its effects, without changing anything");

export type CopyQuery = Readonly<Record<string, string | undefined>>;

export function getVolumePath(name: string): `/skein/v1/volumes/${string}` {
  return `/skein/v1/volumes/${encodeURIComponent(name)}`;
}

/** Returns the effects of a change to the object at `path`. Throws if the managers would reject the change. */
export async function fetchEffects({ api }: Context, path: string, query: CopyQuery): Promise<readonly string[]> {
  return (await api.post<ChangePreview>(`${path}/preview`, { query })).Effects;
}

export function formatEffects(effects: readonly string[]): readonly string[] {
  return effects.map((effect) => escapeLine(`This would ${effect}.`));
}

/** Returns the exit code. */
export function printDryRun({ terminal }: Context, effects: readonly string[]): number {
  for (const line of [...formatEffects(effects), "Dry run: nothing was changed."]) terminal.printLine(line);
  return 0;
}

export function requireNode(node: string | undefined, usage: string): string {
  if (node === undefined || node === "") throw createUsageError("skein: the flag --node is required", usage, 1);
  return node;
}
