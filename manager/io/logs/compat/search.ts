import type { NodeId } from "../../../../base/id.ts";
import { createTextMatcher } from "../../../../base/io/text-matcher.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { logArchiveQuery } from "../../../../model/parse/node-queries.ts";
import type { LogsRequest } from "../../../api/backend.ts";

interface SearchPlan {
  /** Set if the leader must filter the lines. */
  readonly matches?: ReturnType<typeof createTextMatcher>;
  readonly tail: string;
  /** Set once for each node. */
  readonly warning?: string;
}

/** An older worker ignores a search and sends all lines, so the leader searches them. */
export class SearchFallback {
  readonly #warnedNodes = new Set<NodeId>();

  plan(
    view: View,
    nodeId: NodeId,
    client: NodeClient | undefined,
    { search, tail }: Pick<LogsRequest, "search" | "tail">,
  ): SearchPlan {
    if (search === undefined || !logArchiveQuery.isUnsupportedBy(client)) return { tail };
    const matches = createTextMatcher(search);
    if (!(Number(tail) > 0)) return { matches, tail };
    // The worker would apply `tail` before the search, and matching lines would be missing.
    if (this.#warnedNodes.has(nodeId)) return { matches, tail: "all" };
    this.#warnedNodes.add(nodeId);
    const warning = `node ${getNodeName(view, nodeId)} runs an older version of Skein, so all of its matching lines are shown`;
    return { matches, tail: "all", warning };
  }
}
