import { type Alert, isHeartbeat } from "../../../model/cluster/alert.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { invalid } from "../../../model/shared/error.ts";
import type { AlertId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { respondCreated, respondNoContent } from "../../api/command-route.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { findAlert, parseAlert } from "./api/alert-routes.ts";

type AlertCommand =
  | { readonly kind: "addAlert"; readonly alert: Pick<Alert, "url" | "format" | "includesLogs"> }
  | { readonly kind: "removeAlert"; readonly id: AlertId }
  /** Records the result of a webhook delivery. */
  | ({ readonly kind: "recordAlertDelivery"; readonly id: AlertId } & Pick<
      Alert,
      "told" | "notices" | "isGreeted" | "failure"
    >);

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly monitoring: AlertCommand;
  }
}

export const commands: CommandTable<AlertCommand> = {
  addAlert: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/alerts",
        role: "admin",
        parse: (call) => ({ alert: parseAlert(call) }),
        respond: respondCreated,
      },
    ],
    access: "admin",
    audit: { table: "alert", action: "alert add", getSubject: ({ alert }) => getHost(alert) },
    apply: (draft, { alert }, context) => addAlert(draft, alert, context),
  },
  removeAlert: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/alerts/:id",
        role: "admin",
        parse: (call, rows) => ({ id: findAlert(rows, call).id }),
        respond: respondNoContent,
      },
    ],
    access: "admin",
    audit: { table: "alert", action: "alert rm", getSubject: ({ id }, row) => (row === undefined ? id : getHost(row)) },
    apply: (draft, { id }) => removeAlert(draft, id),
  },
  recordAlertDelivery: { access: "admin", audit: "none", apply: recordAlertDelivery },
};

/** Returns only the host, because the rest of a webhook URL is a secret. */
function getHost({ url }: Pick<Alert, "url">): string {
  return new URL(url).host;
}

function addAlert(
  draft: Draft,
  alert: Pick<Alert, "url" | "format" | "includesLogs">,
  context: Context,
): CommandResult {
  const alerts = [...draft.alerts()];
  const existing = alerts.find(({ url }) => url === alert.url);
  if (existing !== undefined && isHeartbeat(existing) !== isHeartbeat(alert)) {
    throw invalid(
      `this URL already receives ${isHeartbeat(existing) ? "heartbeats" : "alerts"}: remove it first with \`skein alert rm ${existing.id}\``,
    );
  }
  if (existing !== undefined && existing.includesLogs !== alert.includesLogs) {
    const { includesLogs: _, ...rest } = existing;
    draft.put("alert", { ...rest, ...(alert.includesLogs && { includesLogs: true }) });
    const change = alert.includesLogs ? "now include" : "no longer include";
    return { id: existing.id, warnings: [`this webhook is already configured; its alerts ${change} log lines`] };
  }
  if (existing !== undefined) return { id: existing.id, warnings: ["this webhook is already configured"] };
  if (alerts.length >= limits.alertsMax) {
    throw invalid(
      `the limit of ${limits.alertsMax} alert webhooks has been reached: remove some with \`skein alert rm\``,
    );
  }
  const id = context.mint<"alert">();
  draft.put("alert", { ...alert, id, meta: newMeta(context.now), told: [], isGreeted: false });
  return { id, warnings: [] };
}

function removeAlert(draft: Draft, id: AlertId): CommandResult {
  draft.drop("alert", requireRow(draft, "alert", id).id);
  return done;
}

/** Records the alerts delivered to a webhook. The webhook may have been removed since the delivery. */
function recordAlertDelivery(draft: Draft, command: Command & { kind: "recordAlertDelivery" }): CommandResult {
  const { id, told, notices, isGreeted, failure } = command;
  const alert = draft.get("alert", id);
  if (alert === undefined) return done;
  const { failure: _, ...rest } = alert;
  draft.put("alert", {
    ...rest,
    told,
    ...(notices !== undefined && { notices }),
    isGreeted,
    ...(failure !== undefined && { failure }),
  });
  return done;
}
