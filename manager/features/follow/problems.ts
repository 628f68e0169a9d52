import type { Instant } from "../../../base/clock.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getTaggedName } from "../../../model/registry/reference.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { getFollowInterval } from "../../../model/service/follow.ts";
import { getCredentialsHint } from "../../../model/service/registry-auth.ts";
import type { Service } from "../../../model/service/service.ts";
import { getAutomaticRollback } from "../../../model/service/update-failure.ts";
import type { Notice } from "../feature.ts";

/** Reports why a service is not updated automatically from the image tag that it follows. */
export function findFollowProblems(service: Service): readonly Problem[] {
  const { id, spec, follow } = getRequestedService(service);
  if (follow === undefined || getFollowInterval(service) === undefined) return [];
  const { failure, skipped } = follow;
  const { Name: name } = spec;
  const image = spec.TaskTemplate.ContainerSpec.Image;
  const tag = getTaggedName(image);
  const common = { level: "warning", about: { kind: "service", id, name } } as const;
  if (failure !== undefined) {
    const hint = getCredentialsHint(failure.reason);
    return [
      {
        ...common,
        id: `follow/${id}`,
        title: `Service ${name} cannot follow ${tag}`,
        cause: hint === undefined ? failure.reason : `${failure.reason} - ${hint}`,
        since: failure.since,
        command: `skein service inspect --pretty ${name}`,
      },
    ];
  }
  if (skipped === undefined || image.endsWith(`@${skipped.digest}`) || isRolledBackImageSkipped(service)) return [];
  return [
    {
      ...common,
      id: `follow-skipped/${id}`,
      title: `The newest image of ${name} was rolled back`,
      cause: `${tag} points to ${skipped.digest}, which will not be deployed again; push a new image`,
      since: skipped.since,
      command: `skein service history ${name}`,
    },
  ];
}

/** Mentions the skipped image in the warning about its rollback. */
export function amendRollbackProblem(problem: Problem, service: Service): Problem {
  if (!isRolledBackImageSkipped(service)) return problem;
  const cause = `${problem.cause}. This image will not be deployed again; push a new image`;
  // Do not offer to dismiss the problem, because a problem about the skipped image would immediately take its place.
  return { ...problem, cause, action: undefined };
}

/** Whether the followed tag still points to an image that was automatically rolled back. */
function isRolledBackImageSkipped(service: Service): boolean {
  const digest = getFollowInterval(service) === undefined ? undefined : service.follow?.skipped?.digest;
  return digest !== undefined && getAutomaticRollback(service)?.image.endsWith(`@${digest}`) === true;
}

/** A webhook that was unreachable for longer than this does not receive the notice. */
const noticeLifetimeMs = 24 * 3_600_000;

/**
 * Returns a notice for each service that was recently updated automatically. Only the service's last update is
 * reported.
 */
export function findUpdateNotices(view: View, now: Instant): readonly Notice[] {
  return [...view.services()].flatMap(({ id, spec, follow }) => {
    const update = follow?.update;
    if (update === undefined || now - update.at > noticeLifetimeMs) return [];
    const { at, from, to } = update;
    const about = { kind: "service", id, name: spec.Name } as const;
    const title = `Updating ${spec.Name}, because ${getTaggedName(to)} points to a new image`;
    return [{ id: `follow/${id}/${at}`, about, title, details: `${from} → ${to}`, at }];
  });
}
