import { getFollowInterval } from "../../../model/service/follow.ts";
import { createEngine } from "../../api/engine/engine.ts";
import type { ManagerFeature } from "../feature.ts";
import { commands } from "./commands.ts";
import { createFollowController } from "./io/follow-controller.ts";
import { checkTag } from "./io/tag-source.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => {
    const engine = createEngine(() => port.engineOf(port.self));
    return [
      createFollowController({
        ...port,
        checkTag: (service, signal) => checkTag(engine, port.view(), service, signal),
      }),
    ];
  },
  // The original cluster may have deployed a newer image, and run its release command, after the backup.
  findWorkToSuspend: (view) =>
    [...view.services()].some((service) => getFollowInterval(service) !== undefined)
      ? { SuspendedFollow: true }
      : undefined,
};
