import { type ReactNode, useMemo } from "react";
import { compareRevisions } from "../../../../client/stack/changes.ts";
import { getStackPath } from "../../../../client/stack/revisions.ts";
import { LoadingOrError } from "../components/common.tsx";
import { useFetch } from "../data/use-fetch.ts";
import { Plan } from "./plan.tsx";
import "./deploy.css";

interface RevisionDiffProps {
  readonly stack: string;
  readonly from: number;
  readonly to: number;
}

/** Shows the differences between two stored revisions. */
export function RevisionDiff({ stack, from, to }: RevisionDiffProps): ReactNode {
  const before = useFetch(`${getStackPath(stack)}/revisions/${from}/specs`);
  const after = useFetch(`${getStackPath(stack)}/revisions/${to}/specs`);
  const changes = useMemo(
    () => before.data && after.data && compareRevisions(before.data, after.data),
    [before.data, after.data],
  );
  if (changes === undefined) return <LoadingOrError error={before.error || after.error} />;
  return changes.length === 0 ? (
    <p className="soft">No visible differences.</p>
  ) : (
    <Plan changes={changes} hasSummary={false} />
  );
}
