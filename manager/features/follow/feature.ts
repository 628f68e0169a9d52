import type * as answer from "../../../model/api/responses.ts";
import { buildResponse, formatOptionalRfc3339 } from "../../api/convert/meta.ts";
import type { Feature } from "../feature.ts";
import { amendRollbackProblem, findFollowProblems, findUpdateNotices } from "./problems.ts";

/** Updates a service when its image tag points to a new image. */
export const follow: Feature = {
  loadManager: () => import("./manager.ts"),
  findServiceProblems: (_, service) => findFollowProblems(service),
  amendRollbackProblem,
  findNotices: findUpdateNotices,
  inspect: (service) =>
    service.follow && {
      FollowStatus: buildResponse<NonNullable<answer.Service["FollowStatus"]>>({
        UpdatedAt: formatOptionalRfc3339(service.follow.update?.at),
        RolledBack: service.follow.rolledBack ?? [],
        Message: findFollowProblems(service)[0]?.cause,
      }),
    },
};
