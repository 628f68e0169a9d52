import type { ReactNode } from "react";
import type { ServiceRow } from "../../data/derive.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Card } from "../ui/layout.tsx";

/** The live stream does not include backup runs, so the list is polled. */
const pollIntervalMs = 3_000;

/** Lists what the service is doing or waiting for. An update on its own is left to the update's panel. */
export function Operations({ row: { service } }: { readonly row: ServiceRow }): ReactNode {
  const { data = [] } = usePolling(
    `/skein/v1/services/${service.id}/operations`,
    String(service.updatedAt),
    pollIntervalMs,
  );
  if (data.every(({ ID }) => ID === undefined) && data.length < 2) return undefined;
  return (
    <Card title="In progress">
      <ul>
        {data.map(({ Message }) => (
          <li key={Message}>{Message.charAt(0).toUpperCase() + Message.slice(1)}</li>
        ))}
      </ul>
    </Card>
  );
}
