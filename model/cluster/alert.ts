import type { AlertId } from "../shared/id.ts";
import type { Meta } from "./meta.ts";

export const alertFormats = ["json", "slack", "discord", "ntfy"] as const;
export type AlertFormat = (typeof alertFormats)[number];

/** A webhook that is notified of cluster problems. */
export interface Alert {
  readonly id: AlertId;
  readonly meta: Meta;
  /** Visible only to admins, because anyone who has the URL can post to the webhook. */
  readonly url: string;
  /**
   * A `heartbeat` URL receives a request every minute, and no alerts. This is a format instead of a flag, because an older
   * manager sends nothing in an unknown format. It would ignore a flag, and its alerts would then count as heartbeats.
   */
  readonly format: AlertFormat | "heartbeat";
  /** Set if alerts include the last log lines of a failed task. The lines are never stored. */
  readonly includesLogs?: true;
  /**
   * The unresolved problems that have already been reported to the webhook. They are stored so that a new leader does
   * not report them again.
   */
  readonly told: readonly NotifiedProblem[];
  /** The IDs of the recent notices, such as automatic updates, that were already sent to the webhook. */
  readonly notices?: readonly string[];
  /** Whether the initial test message was delivered. */
  readonly isGreeted: boolean;
  /** The error from the last failed delivery. */
  readonly failure?: string;
}

export function isHeartbeat({ format }: Pick<Alert, "format">): boolean {
  return format === "heartbeat";
}

/** Returns the webhooks that receive alerts. */
export function listAlertReceivers(view: { alerts(): Iterable<Alert> }): readonly Alert[] {
  return [...view.alerts()].filter((alert) => !isHeartbeat(alert));
}

export interface NotifiedProblem {
  readonly id: string;
  /** The level and the title of the last alert. */
  readonly level: "error" | "warning";
  readonly title: string;
  readonly since: number;
  /** The node whose reports show the problem. The problem is not resolved while that node is down. */
  readonly nodeId?: string;
}

/** Infers the message format from the webhook's hostname. */
export function detectAlertFormat(url: string): AlertFormat {
  const { hostname } = new URL(url);
  if (hostname === "hooks.slack.com") return "slack";
  if (hostname === "discord.com" || hostname === "discordapp.com") return "discord";
  return hostname.startsWith("ntfy.") ? "ntfy" : "json";
}
