import { Info, OctagonX, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import "./resource.css";

const icons = { info: Info, warning: TriangleAlert, blocked: OctagonX } as const;

export type CalloutLevel = keyof typeof icons;

/** Highlights a consequence of an action, or the reason why the action is blocked. */
export function Callout({
  level,
  children,
}: {
  readonly level: CalloutLevel;
  readonly children: ReactNode;
}): ReactNode {
  const Icon = icons[level];
  return (
    <p className={`consequence is-${level}`} role="note">
      <Icon />
      <span>{children}</span>
    </p>
  );
}
