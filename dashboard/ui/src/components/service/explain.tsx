import type { ReactNode } from "react";
import { useCluster } from "../../data/live.ts";
import { useFetch } from "../../data/use-fetch.ts";

/** Lists the nodes that cannot run the service's next task, with the reasons. */
export function PlacementExplanation({ id }: { readonly id: string }): ReactNode {
  const { problems } = useCluster();
  const { data } = useFetch(`/skein/v1/services/${id}/explain`, problems);
  const ineligibleNodes = data?.Nodes.filter(({ Reasons }) => (Reasons ?? []).length > 0) ?? [];
  if (ineligibleNodes.length === 0) return undefined;
  return (
    <details className="card">
      <summary>
        {ineligibleNodes.length} of {data?.Nodes.length} nodes cannot run this service's next task
      </summary>
      <ul>
        {ineligibleNodes.map(({ Hostname, Reasons }) => (
          <li key={Hostname}>
            <b>{Hostname}</b>: {Reasons?.join("; ")}
          </li>
        ))}
      </ul>
    </details>
  );
}
