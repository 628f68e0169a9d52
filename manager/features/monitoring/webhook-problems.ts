import type { Problem } from "../../../model/api/live.ts";
import type { Alert } from "../../../model/cluster/alert.ts";
import type { View } from "../../../model/cluster/view.ts";

export function getWebhookProblemId({ id }: Alert): string {
  return `webhook/${id}`;
}

/** Reports each webhook whose last delivery has failed. Other webhooks receive this problem, so it names only the host. */
export function findWebhookProblems(view: View): readonly Problem[] {
  return [...view.alerts()].flatMap((alert): readonly Problem[] => {
    const { id, url, failure, meta } = alert;
    if (failure === undefined) return [];
    return [
      {
        id: getWebhookProblemId(alert),
        level: "warning",
        about: { kind: "swarm", id: "", name: "alerts" },
        title: `Messages to the webhook at ${new URL(url).host} are not delivered`,
        cause: failure,
        since: meta.updatedAt,
        command: `skein alert test ${id}`,
      },
    ];
  });
}
