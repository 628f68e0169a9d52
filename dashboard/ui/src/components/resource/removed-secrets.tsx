import { Undo2 } from "lucide-react";
import type { ReactNode } from "react";
import type { RemovedSecretSummary } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { useClusterSelector } from "../../data/live.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { formatDateTime } from "../format.ts";
import { Table } from "../table.tsx";
import { Card } from "../ui/layout.tsx";

/** Lists the secrets that an admin can still restore. */
export function RemovedSecrets(): ReactNode {
  const ids = useClusterSelector(({ tables }) => [...tables.secret.keys()].join());
  const { data = [], error } = useFetch("/skein/v1/removed-secrets", ids);
  if (error !== "") return <p className="error">{error}</p>;
  if (data.length === 0) return undefined;
  const columns = { Name: "2fr", Removed: "1fr", "Kept until": "1fr", Actions: "8rem" };
  return (
    <Card title="Removed secrets">
      <Table columns={columns} rows={data} renderRow={renderRow} empty="" />
    </Card>
  );
}

function renderRow({ ID, Name, RemovedAt, ExpiresAt }: RemovedSecretSummary): ReactNode {
  return (
    <tr key={ID}>
      <th scope="row">{Name}</th>
      <td className="soft">{formatDateTime(RemovedAt)}</td>
      <td className="soft">{formatDateTime(ExpiresAt)}</td>
      <td className="actions">
        <Action
          requiresAdmin
          label="Restore"
          title="Restore secret"
          icon={Undo2}
          description={`Brings back ${Name} with the content that it had at its removal. No service is changed.`}
          command={`skein secret restore ${ID}`}
          run={(signal) => callApi(`/skein/v1/secrets/${ID}/restore`, { method: "POST", signal })}
        />
      </td>
    </tr>
  );
}
