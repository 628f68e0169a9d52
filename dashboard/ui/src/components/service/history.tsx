import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Revision } from "../../../../../model/api/responses.ts";
import { SpecDiff } from "../../compose/lazy.ts";
import { callApi } from "../../data/api.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { LazyBoundary } from "../boundary.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { shortenDigests } from "../format.ts";

/** Lists the service's revisions, newest first, each with its diff and a rollback button. */
export function History({ service }: { readonly service: LiveService }): ReactNode {
  const { id, name, revision } = service;
  const { data, error } = useFetch<readonly Revision[]>(`/skein/v1/services/${id}/history`, revision);
  if (data === undefined) return <LoadingOrError error={error} />;
  const revisions = data.toSorted((left, right) => right.Revision - left.Revision);
  return (
    <LazyBoundary>
      <ol className="history">
        {revisions.map(({ Revision: number, CreatedAt, Running, Changes, By, Spec }, at) => {
          const before = revisions[at + 1];
          return (
            <li key={number}>
              <b>{number}</b>
              <time dateTime={CreatedAt}>{new Date(CreatedAt).toLocaleString()}</time>
              <span className="soft">{[By, shortenDigests(Changes.join(", "))].filter(Boolean).join(" · ")}</span>
              <div className="actions">
                {Running ? (
                  <Badge tone="good">current</Badge>
                ) : (
                  <Action
                    label="Roll back to this revision"
                    description={`Rolls ${name} back to revision ${number}.`}
                    command={`skein service rollback --to ${number} ${name}`}
                    run={() => callApi(`/skein/v1/services/${id}/rollback?to=${number}`, { method: "POST" })}
                  />
                )}
              </div>
              {before !== undefined && <SpecDiff before={before.Spec} after={Spec} />}
            </li>
          );
        })}
      </ol>
    </LazyBoundary>
  );
}
