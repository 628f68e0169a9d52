import { respondWithWarningList } from "../../api/command-route.ts";
import { parseExistingCopy, parseForgetVolume, parseUseVolume } from "../../api/routes/skein/cluster-volume.ts";
import { describeTargetNode } from "../audit/describe.ts";
import { passGate } from "../gate/gate.ts";
import { listForgottenData, listRewoundData } from "../gate/removals.ts";
import { recordHostPaths } from "../host-paths.ts";
import { resetMember } from "../reset-member.ts";
import { forgetVolume, reportVolumes, useVolume } from "../volume.ts";
import type { CoreCommandTable } from "./definition.ts";

export const volumeCommands = {
  useVolume: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/volumes/:id/use",
        role: "admin",
        parse: parseUseVolume,
        respond: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { table: "volume", action: "volume use", getDetails: describeTargetNode },
    apply: (draft, command, context) => {
      const result = useVolume(draft, command, context);
      passGate(listRewoundData(draft.base, draft, command.name, command.nodeId), { command, holder: "none" });
      return result;
    },
  },
  forgetVolume: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/volumes/:id/forget",
        role: "admin",
        parse: parseForgetVolume,
        respond: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { table: "volume", action: "volume forget", getDetails: describeTargetNode },
    apply: (draft, command, context) => {
      const losses = listForgottenData(draft, command.name, command.nodeId);
      const result = forgetVolume(draft, command, context);
      passGate(losses, { command, holder: "none" });
      return result;
    },
  },
  resetVolume: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/volumes/:id/reset",
        role: "admin",
        parse: parseExistingCopy,
        respond: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { table: "volume", action: "volume reset", getDetails: describeTargetNode },
    apply: resetMember,
  },
  reportVolumes: { access: "admin", audit: "none", apply: reportVolumes },
  recordHostPaths: { access: "admin", audit: "none", apply: recordHostPaths },
} satisfies Partial<CoreCommandTable>;
