import { type ReactNode, useState } from "react";
import type { AccessLogLine, AccessLogResponse } from "../../../../../model/api/route-responses.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Badge, LoadingOrError, NodeLink, type Tone } from "../common.tsx";
import { formatBytes } from "../format.ts";
import { Table } from "../table.tsx";
import "./route.css";

const pollIntervalMs = 3_000;
const tailLineCount = 200;
const columns = {
  Request: "5fr",
  Status: "5.5rem",
  Time: "8.5rem",
  Duration: "6rem",
  Size: "6rem",
  Client: "2fr",
  Node: "minmax(4rem, 1fr)",
};

/** Shows a service's most recent HTTP requests, newest first. */
export function AccessLog({ serviceId }: { readonly serviceId: string }): ReactNode {
  const path = `/skein/v1/services/${serviceId}/access-log?tail=${tailLineCount}` as const;
  const { data, error } = usePolling(path, "", pollIntervalMs);
  const [frozen, setFrozen] = useState<AccessLogResponse>();
  const displayedLog = frozen ?? data;
  if (displayedLog === undefined) return <LoadingOrError error={error} />;
  const warnings = [error, ...displayedLog.Warnings].filter(Boolean);
  return (
    <>
      <p className="access-log-bar">
        <span className="soft">The last {tailLineCount} requests from all ingress nodes, newest first.</span>
        <button type="button" aria-pressed={frozen !== undefined} onClick={() => setFrozen(frozen ? undefined : data)}>
          Pause
        </button>
      </p>
      {warnings.length > 0 && <p className="said error warning">{warnings.join("\n")}</p>}
      <Table
        columns={columns}
        rows={[...displayedLog.Entries.toReversed().entries()]}
        renderRow={([position, entry]) => <RequestRow key={position} entry={entry} />}
        empty="No recent requests. Open a URL of this service to see its requests here."
      />
    </>
  );
}

function RequestRow({ entry }: { readonly entry: AccessLogLine }): ReactNode {
  return (
    <tr>
      <th scope="row">
        <code>
          {entry.Method} {entry.URL}
        </code>
      </th>
      <td>
        <Badge tone={getTone(entry.Status)}>{entry.Status < 0 ? "closed" : entry.Status}</Badge>
      </td>
      <td>
        <time dateTime={entry.Time}>{new Date(entry.Time).toLocaleTimeString()}</time>
      </td>
      <td>{entry.DurationMs} ms</td>
      <td>{formatBytes(entry.Bytes)}</td>
      <td>{entry.Client}</td>
      <td>
        <NodeLink id={entry.NodeID} />
      </td>
    </tr>
  );
}

function getTone(status: number): Tone {
  if (status < 0) return "off";
  if (status >= 500) return "bad";
  return status >= 400 ? "busy" : "good";
}
