import type { ReactNode } from "react";
import { Callout } from "../components/resource/callout.tsx";
import { toSentence } from "../data/error-text.ts";

/** A loss needs a confirmation, a warning needs attention, and a note needs neither. */
export interface Finding {
  readonly level: "error" | "loss" | "warning" | "note";
  /** May start with a location, such as "compose.yml:9:5". */
  readonly text: string;
}

/** Classifies a message that the CLI would print. */
export function toFinding(message: string, defaultLevel: Finding["level"] = "warning"): Finding {
  const level = (["loss", "warning", "note"] as const).find((each) => message.startsWith(`${each}: `));
  return { level: level ?? defaultLevel, text: message.slice(level === undefined ? 0 : level.length + 2).trim() };
}

/** Ordered by severity. */
const styles = [
  ["error", "blocked", "Error"],
  ["loss", "blocked", "Loss"],
  ["warning", "warning", "Warning"],
  ["note", "info", "Note"],
] as const;

export function Findings({ findings }: { readonly findings: readonly Finding[] }): ReactNode {
  return styles.flatMap(([level, style, title]) =>
    [...new Set(findings.flatMap((finding) => (finding.level === level ? [finding.text] : [])))].map((text) => (
      <Callout key={`${level} ${text}`} level={style}>
        <b>{title}:</b> {toSentence(text)}
      </Callout>
    )),
  );
}
