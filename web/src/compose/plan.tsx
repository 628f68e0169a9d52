import type { ReactNode } from "react";
import type { StackChange } from "../../../cli/stack/preview.ts";
import { Badge, type Tone } from "../parts/common.tsx";
import { shortDigests } from "../parts/text.ts";
import { Difference } from "./difference.tsx";

/** Ordered by severity, most disruptive first. */
const effects: readonly (readonly [effect: StackChange["effect"], tone: Tone])[] = [
  ["remove", "bad"],
  ["restart", "busy"],
  ["change", "good"],
  ["create", "good"],
  ["keep", "off"],
];

/** Lists the changes that a deploy will make. */
export function Plan({ changes }: { readonly changes: readonly StackChange[] }): ReactNode {
  const groups = effects.map(([effect, tone]) => ({
    effect,
    tone,
    of: changes.filter((one) => one.effect === effect),
  }));
  const counts = groups
    .filter(({ effect, of }) => effect !== "keep" && of.length > 0)
    .map(({ effect, of }) => `${of.length} to ${effect}`);
  return (
    <>
      <p>{counts.length === 0 ? "No changes. The stack already matches the file." : `${counts.join(", ")}.`}</p>
      <ul className="plan" aria-label="Plan">
        {groups.flatMap(({ effect, tone, of }) =>
          of.map(({ kind, name, details, before, after }) => (
            <li key={`${kind} ${name}`}>
              <Badge tone={tone}>{effect}</Badge>
              <span>
                {kind} <b>{name}</b>
              </span>
              <span className="soft">{shortDigests(details.join(", "))}</span>
              {before !== undefined && after !== undefined && <Difference before={before} after={after} />}
            </li>
          )),
        )}
      </ul>
    </>
  );
}
