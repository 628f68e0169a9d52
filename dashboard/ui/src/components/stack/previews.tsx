import type { ReactNode } from "react";
import { previewsPath } from "../../../../../client/stack/previews.ts";
import { compareNatural } from "../../../../../client/text/strings.ts";
import type { PreviewSummary } from "../../../../../model/stack/preview.ts";
import { getStackNames } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { useRelativeTime } from "../../data/time.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { usePolling } from "../../data/use-polling.ts";
import { StackLink } from "../common.tsx";
import { formatDateTime } from "../format.ts";
import { RouteUrl } from "../route/route-url.tsx";
import { Table } from "../table.tsx";

/** Polls, because a deploy can renew a preview without changing any service. */
export function usePreviews(): FetchState<readonly PreviewSummary[]> {
  const stacks = getStackNames(useCluster());
  const { data, error } = usePolling(previewsPath, stacks.join());
  return { data: data?.filter(({ Name }) => stacks.includes(Name)), error };
}

export function PreviewExpiry({ preview: { State, ExpiresAt } }: { readonly preview: PreviewSummary }): ReactNode {
  const timeLeft = useRelativeTime(Date.parse(ExpiresAt));
  if (State === "removing") return "is being removed";
  return (
    <time dateTime={ExpiresAt} title={formatDateTime(ExpiresAt)}>
      expires in {timeLeft}
    </time>
  );
}

const columns = { Preview: "2fr", URLs: "4fr", Expiry: "10rem" };

/** Lists the previews of one stack, if it has any. */
export function PreviewList({ previews }: { readonly previews: readonly PreviewSummary[] }): ReactNode {
  if (previews.length === 0) return undefined;
  const renderRow = (preview: PreviewSummary): ReactNode => (
    <tr key={preview.Name}>
      <th scope="row">
        <StackLink name={preview.Name} />
      </th>
      <td>
        <span className="link-list">
          {preview.URLs.map((url) => (
            <RouteUrl key={url} url={url} />
          ))}
        </span>
      </td>
      <td>
        <PreviewExpiry preview={preview} />
      </td>
    </tr>
  );
  const rows = previews.toSorted((left, right) => compareNatural(left.Name, right.Name));
  return <Table columns={columns} rows={rows} renderRow={renderRow} empty="" />;
}
