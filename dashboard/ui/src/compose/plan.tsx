import type { ReactNode } from "react";
import type { StackChange } from "../../../../client/stack/changes.ts";
import { Badge, type Tone } from "../components/common.tsx";
import { shortenDigests } from "../components/format.ts";
import { SpecDiff } from "./spec-diff.tsx";

/** Ordered by severity, most disruptive first. */
const effects: readonly (readonly [effect: StackChange["effect"], tone: Tone])[] = [
  ["remove", "bad"],
  ["restart", "busy"],
  ["change", "good"],
  ["create", "good"],
  ["keep", "off"],
];

interface PlanProps {
  readonly changes: readonly StackChange[];
  readonly source?: "file" | "revision";
  /** False for changes that have already been made, or that may be out of date. */
  readonly hasSummary?: boolean;
}

/** Lists the changes that a deploy or a rollback will make. */
export function Plan({ changes, source = "file", hasSummary = true }: PlanProps): ReactNode {
  const groups = effects.map(([effect, tone]) => ({
    effect,
    tone,
    of: changes.filter((item) => item.effect === effect),
  }));
  const counts = groups
    .filter(({ effect, of: items }) => effect !== "keep" && items.length > 0)
    .map(({ effect, of: items }) => `${items.length} to ${effect}`);
  return (
    <>
      {hasSummary && (
        <p>{counts.length === 0 ? `No changes. The stack already matches the ${source}.` : `${counts.join(", ")}.`}</p>
      )}
      <ul className="plan" aria-label="Plan">
        {groups.flatMap(({ effect, tone, of: items }) =>
          items.map(({ kind, name, details, before, after }) => (
            <li key={`${kind} ${name}`}>
              <Badge tone={tone}>{effect}</Badge>
              <span>
                {kind} <b>{name}</b>
              </span>
              <span className="soft">{shortenDigests(details.join(", "))}</span>
              {before !== undefined && after !== undefined && <SpecDiff before={before} after={after} />}
            </li>
          )),
        )}
      </ul>
    </>
  );
}
