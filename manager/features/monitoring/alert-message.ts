import type { Problem } from "../../../model/api/live.ts";
import type { Alert, NotifiedProblem } from "../../../model/cluster/alert.ts";
import { mayBeDrill } from "../../../model/cluster/generation.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Notice } from "../feature.ts";

export type AlertMessage =
  | { readonly kind: "greeting" }
  | { readonly kind: "notice"; readonly notice: Notice }
  /** `output` has the last lines of the failed task, if the webhook may receive them. */
  | { readonly kind: "begins"; readonly problem: Problem; readonly output?: readonly string[] }
  /** `now` is the time at which the problem ended. It is absent if a clock jump has made the duration unknown. */
  | { readonly kind: "ends"; readonly problem: NotifiedProblem; readonly now?: number };

export interface WebhookRequest {
  /** Defaults to POST. */
  readonly method?: "GET" | "POST";
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/**
 * Builds the request in the webhook's format. Names and errors are escaped so that they cannot trigger chat mentions.
 */
export function buildWebhookRequest(
  { url, format }: Pick<Alert, "url" | "format">,
  message: AlertMessage,
): WebhookRequest {
  const [title, ...more] = formatLines(message);
  const text = [title, ...more].join("\n");
  const json = (value: object): WebhookRequest => ({
    url,
    headers: { "content-type": "application/json" },
    body: JSON.stringify(value),
  });
  switch (format) {
    case "slack":
      return json({ text: text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;") });
    case "discord":
      return json({ content: text.slice(0, 2_000), allowed_mentions: { parse: [] } });
    case "ntfy":
      return { url, headers: { "content-type": "text/plain; charset=utf-8" }, body: text };
    case "json":
      return json({ text, ...message });
    case "heartbeat":
      return { method: "GET", url, headers: {}, body: "" };
  }
}

const drillPrefix = "[Restored cluster, possibly a drill] ";

/** A drill has the webhooks of the real cluster, so its alerts must not look like the alerts of that cluster. */
export function labelDrillProblems(view: Pick<View, "cluster">, problems: readonly Problem[]): readonly Problem[] {
  return problems.map((problem) => labelForDrill(view, problem));
}

/** Also applies to a problem that the real cluster had reported before the backup. */
export function labelForDrill<Item extends { readonly title: string }>(view: Pick<View, "cluster">, item: Item): Item {
  const cluster = view.cluster();
  if (cluster === undefined || !mayBeDrill(cluster) || item.title.startsWith(drillPrefix)) return item;
  return { ...item, title: `${drillPrefix}${item.title}` };
}

function formatLines(message: AlertMessage): readonly string[] {
  switch (message.kind) {
    case "greeting":
      return ["Skein will post here when a problem occurs in the cluster and when it is resolved."];
    case "notice":
      return [message.notice.title, message.notice.details];
    case "begins":
      return [message.problem.title, message.problem.cause, message.problem.command, ...(message.output ?? [])];
    case "ends": {
      const { now, problem } = message;
      return [`Resolved${now === undefined ? "" : ` after ${formatMinutes(now - problem.since)}`}: ${problem.title}`];
    }
  }
}

function formatMinutes(ms: number): string {
  const count = Math.max(1, Math.round(ms / 60_000));
  return count < 120 ? `${count} min` : `${Math.round(count / 60)} h`;
}
