import { omit } from "../../../base/collections.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { getTaggedName } from "../../../model/registry/reference.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { TagCheck } from "../../../model/service/follow.ts";
import {
  blocksAutomaticUpdate,
  getFollowInterval,
  isNewDigest,
  recordTagCheck,
} from "../../../model/service/follow.ts";
import type { Placement, ServiceSpec } from "../../../model/service/spec.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { describeServiceChange } from "../../control/audit/describe.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import { updateService } from "../../control/service/service.ts";
import { shareImage } from "../../control/service/share-image.ts";
import type { Draft } from "../../store/draft.ts";

type FollowCommand =
  /**
   * Sent by the leader after it has checked which digest the tag of `image` points to. Ignored if the service's image
   * has changed in the meantime.
   */
  { readonly kind: "followTag"; readonly id: ServiceId; readonly image: string; readonly check: TagCheck };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly follow: FollowCommand;
  }
}

export const commands: CommandTable<FollowCommand> = {
  followTag: {
    access: "admin",
    audit: { table: "service", action: "service update", getDetails: (_, change) => describeServiceChange(change) },
    apply: followTag,
  },
};

/**
 * Applies the result of checking a service's image tag. If the tag now points to a different image, an ordinary service
 * update starts.
 */
function followTag(draft: Draft, command: Command & { kind: "followTag" }, context: Context): CommandResult {
  const { id, image, check, by } = command;
  const row = draft.get("service", id);
  const service = row && getRequestedService(row);
  // Discard the result if a user changed the image or disabled automatic updates during the check.
  if (service?.spec.TaskTemplate.ContainerSpec.Image !== image || getFollowInterval(service) === undefined) return done;
  if (check.kind !== "moved") {
    const follow = recordTagCheck(service, check, context.now);
    if (follow !== undefined && follow !== service.follow) draft.put("service", { ...service, follow });
    return done;
  }
  if (blocksAutomaticUpdate(draft, service) || !isNewDigest(service, check.digest)) return done;
  const to = `${getTaggedName(image)}@${check.digest}`;
  const spec = withImage(service.spec, to, check.platforms);
  if (check.isStored) shareImage(draft, { spec, storedImage: check.digest }, context);
  const update = { id, version: service.meta.version, spec, registryAuthFrom: "spec", rollback: false } as const;
  const result = updateService(draft, { kind: "updateService", ...update, ...(by !== undefined && { by }) }, context);
  const updated = getRequestedService(requireRow(draft, "service", id));
  const follow = {
    ...omit(updated.follow ?? {}, ["skipped", "failure"]),
    update: { at: context.now, from: image, to },
  };
  draft.put("service", { ...updated, follow });
  return result;
}

type Platforms = NonNullable<Placement["Platforms"]>;

function withImage(spec: ServiceSpec, Image: string, supported: Platforms): ServiceSpec {
  const { ContainerSpec, Placement = {} } = spec.TaskTemplate;
  const Platforms = selectPlatforms(Placement.Platforms ?? [], supported);
  return {
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...ContainerSpec, Image },
      Placement: { ...Placement, Platforms },
    },
  };
}

/**
 * Returns the platforms for the updated spec. If the current spec has exactly one platform, the user may have chosen it
 * (`platform` in a compose file). That platform is kept if the new image supports it.
 */
function selectPlatforms(current: Platforms, supported: Platforms): Platforms {
  const [only, ...others] = current;
  const isSupported = supported.some(
    ({ OS, Architecture = "" }) => OS === only?.OS && Architecture === (only?.Architecture ?? ""),
  );
  return others.length === 0 && isSupported ? current : supported;
}
