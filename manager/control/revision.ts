import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { keepCurrentReplicas } from "../../model/labels/autoscale.ts";
import { isStopped, withStopped } from "../../model/labels/stopped.ts";
import { withRollbackAuth } from "../../model/service/registry-auth.ts";
import { getCurrentRevision, listRevisions, reviseForRollback } from "../../model/service/revision.ts";
import type { Service } from "../../model/service/service.ts";
import type { Draft } from "../store/draft.ts";
import { done, precondition, requireRow } from "./check.ts";
import type { Context } from "./context.ts";
import { rolledBackJob } from "./job.ts";
import { checkedSpec, rollbackStatus } from "./service.ts";

/** Changes the service to an earlier or later revision by its number. Does not start or stop the service. */
export function rollBackTo(
  draft: Draft,
  { id, revision, by }: Command & { kind: "rollBackService" },
  { now }: Context,
): CommandResult {
  const service = requireRow(draft, "service", id);
  const { number, spec, specVersion } = getCurrentRevision(service);
  if (number === revision) throw precondition(`service ${spec.Name} is already at revision ${revision}`);
  const target = service.revisions?.find((one) => one.number === revision);
  if (target === undefined) throw precondition(`service ${spec.Name} has no revision ${revision}; ${known(service)}`);
  // The networks, secrets and configs of that revision may have been removed.
  const asked = withStopped(keepCurrentReplicas(target.spec, service), isStopped(spec));
  const to = { spec: checkedSpec(draft, asked, service), specVersion: target.specVersion };
  const { runs: _, ...rest } = withRollbackAuth(service, to.spec);
  draft.put("service", {
    ...rest,
    ...reviseForRollback(service, to, { now, by }),
    previousSpec: spec,
    previousSpecVersion: specVersion,
    ...rollbackStatus(service, `manually requested rollback to revision ${revision}`, now),
    ...rolledBackJob(service, to.spec, now),
  });
  return done;
}

function known(service: Service): string {
  return `available revisions: ${listRevisions(service)
    .map(({ number }) => number)
    .join(", ")}`;
}
