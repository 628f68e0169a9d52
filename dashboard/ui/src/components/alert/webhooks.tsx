import { BellOff, Plus, Send, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Alert } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { usePolling } from "../../data/use-polling.ts";
import { Action } from "../action.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { HiddenText } from "../resource/hidden-text.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { Card, EmptyState } from "../ui/layout.tsx";
import { AddWebhookDialog, getFormatName } from "./add-webhook.tsx";
import "./webhooks.css";

const pollIntervalMs = 5_000;

/** Lists and manages the alert webhooks. Requires the admin role. */
export function Webhooks(): ReactNode {
  const [changeCount, setChangeCount] = useState(0);
  const { data, error } = usePolling("/skein/v1/alerts", `${changeCount}`, pollIntervalMs);
  const refresh = (): void => setChangeCount((before) => before + 1);
  const add = (
    <DialogButton
      className="primary"
      label="Add webhook"
      icon={Plus}
      renderDialog={(close) => <AddWebhookDialog existing={data ?? []} onAdded={refresh} onClose={close} />}
    />
  );
  return (
    <Card title="Webhooks" actions={add}>
      {(data === undefined || error !== "") && <LoadingOrError error={error} />}
      {data?.length === 0 && (
        <EmptyState icon={BellOff} title="No webhooks yet">
          Add a webhook to receive alerts in Slack, Discord, ntfy or your own service.
        </EmptyState>
      )}
      <ul className="webhooks">
        {data?.map((alert) => (
          <Webhook key={alert.ID} alert={alert} onChanged={refresh} />
        ))}
      </ul>
    </Card>
  );
}

function Webhook({ alert, onChanged }: { readonly alert: Alert; readonly onChanged: () => void }): ReactNode {
  const { ID, URL: url, Format, Open, Arrives, Error: failure } = alert;
  const [isTestDelivered, setTestDelivered] = useState(false);
  const { host, origin } = new URL(url);
  // Show only the origin. The rest of the URL (path, query, user name and password) can contain credentials.
  const before = url.startsWith(`${origin}/`) ? `${origin}/` : "";
  // Several webhooks can have the same host.
  const shortId = ID.slice(0, 12);
  const name = `the webhook at ${host} (${getFormatName(Format)}, ID ${shortId})`;
  const test = async (signal: AbortSignal): Promise<void> => {
    setTestDelivered(false);
    const path = `/skein/v1/alerts/${ID}/test` as const;
    const result = await callApi(path, { method: "POST", signal });
    if (!result.Arrives) throw new Error(`The test message was not delivered: ${result.Error}`);
    setTestDelivered(true);
    onChanged();
  };
  const remove = async (signal: AbortSignal): Promise<void> => {
    await callApi(`/skein/v1/alerts/${ID}`, { method: "DELETE", signal });
    onChanged();
  };
  return (
    <li aria-label={host}>
      <div className="webhook-title">
        <b>{host}</b>
        <span className="soft">
          {getFormatName(Format)}
          {alert.Logs === true && ", with log lines"}, ID {shortId}
        </span>
        {failure === undefined ? (
          <Badge tone={Arrives ? "good" : "busy"}>{Arrives ? "delivered" : "pending"}</Badge>
        ) : (
          <Badge tone="bad">failing</Badge>
        )}
        <div className="actions">
          <Action
            requiresAdmin
            label="Send test"
            icon={Send}
            description={`Sends a test message from the leader to ${name}.`}
            command={`skein alert test ${ID}`}
            run={test}
          />
          <Action
            requiresAdmin
            isIrreversible
            label="Remove"
            icon={Trash2}
            description={`Stops sending alerts to ${name}.`}
            command={`skein alert rm ${ID}`}
            run={remove}
          />
        </div>
      </div>
      <HiddenText noun="URL" before={before} secret={url.slice(before.length)} />
      {failure !== undefined && <p className="error">The last delivery failed and will be retried: {failure}</p>}
      {Open.length > 0 && <p className="soft">Unresolved alerts sent to this webhook: {Open.join("; ")}</p>}
      <p role="status" className="webhook-result">
        {isTestDelivered && failure === undefined && "The test message was delivered."}
      </p>
    </li>
  );
}
