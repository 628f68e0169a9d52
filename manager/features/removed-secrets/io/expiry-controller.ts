import { never } from "../../../../base/clock.ts";
import type { Controller, LeaderPort } from "../../../io/controller/controller.ts";
import { getExpiry } from "../expiry.ts";

export function createExpiryController(port: LeaderPort): Controller {
  const run = (signal: AbortSignal): Promise<unknown> => port.submit({ kind: "expireRemovedSecrets" }, signal);
  return {
    name: "removed-secrets",
    watches: ({ table }) => table === "removedSecret" || table === "cluster",
    plan: ({ view }) => {
      const dueAt = [...view.all("removedSecret")].reduce((at, row) => Math.min(at, getExpiry(view, row)), never);
      const waitMs = dueAt - port.getPlanningTime();
      if (waitMs > 0) return { jobs: [], wakeAt: dueAt === never ? never : port.clock.now() + waitMs };
      return { jobs: [{ key: "expire", failure: "failed to delete removed secrets; retrying", run }] };
    },
  };
}
