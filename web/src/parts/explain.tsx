import type { ReactNode } from "react";
import { useAnswer } from "../data/asked.ts";
import { useCluster } from "../data/live.ts";

interface Verdict {
  readonly Hostname: string;
  readonly Reasons: readonly string[] | null;
}

/** Lists the nodes that cannot run the service's next task, with the reasons. */
export function Explain({ id }: { readonly id: string }): ReactNode {
  const { problems } = useCluster();
  const { answer } = useAnswer<{ readonly Nodes: readonly Verdict[] }>(`/skein/v1/services/${id}/explain`, problems);
  const refusing = answer?.Nodes.filter(({ Reasons }) => (Reasons ?? []).length > 0) ?? [];
  if (refusing.length === 0) return undefined;
  return (
    <details>
      <summary>
        {refusing.length} of {answer?.Nodes.length} nodes cannot run this service's next task
      </summary>
      <ul>
        {refusing.map(({ Hostname, Reasons }) => (
          <li key={Hostname}>
            <b>{Hostname}</b>: {Reasons?.join("; ")}
          </li>
        ))}
      </ul>
    </details>
  );
}
