import type { NetworkCreateResponse } from "../../../model/api/responses.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../../model/parse/network-spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { json } from "../../api/call.ts";
import { getIdParameter, respondNoContent } from "../../api/command-route.ts";
import { requireCreatedId } from "../../api/convert/meta.ts";
import { readJson } from "../../api/http/body.ts";
import { findNetwork } from "../../api/rows.ts";
import { requireOverlay, requireOwnNetwork } from "../../authz/rbac/commands.ts";
import { requireOwnStack } from "../../authz/rbac/own-names.ts";
import { attach } from "../network/attachment.ts";
import { createNetwork, removeNetwork } from "../network/network.ts";
import { removeUnusedPlaceholders } from "../service/closed-routes.ts";
import type { CoreCommandTable } from "./definition.ts";

export const networkCommands = {
  createNetwork: {
    routes: [
      {
        method: "POST",
        path: "/networks/create",
        role: "deploy",
        parse: (call) => {
          const spec = parseNetworkSpec(readJson(call));
          validateNetworkSpec(spec);
          return { spec };
        },
        respond: ({ id, warnings }) =>
          json(201, { Id: requireCreatedId(id), Warning: warnings.join("; ") } satisfies NetworkCreateResponse),
      },
    ],
    access: ({ spec }, caller, { all }) => {
      requireOverlay(caller, spec);
      requireOwnStack(caller, "network", spec, all);
    },
    audit: { table: "network", action: "network create" },
    apply: (draft, { spec }, context) => createNetwork(draft, spec, context),
  },
  removeNetwork: {
    routes: [
      {
        method: "DELETE",
        path: "/networks/:id",
        role: "deploy",
        parse: (call, rows) => {
          const { id, kind, spec } = findNetwork(rows.view(), getIdParameter(call));
          if (kind === "predefined")
            throw new SkeinError("FORBIDDEN", {
              reason: `${spec.Name} is a pre-defined network and cannot be removed`,
            });
          return { id };
        },
        respond: respondNoContent,
      },
    ],
    access: requireOwnNetwork,
    audit: { table: "network", action: "network rm" },
    apply: (draft, { id }, context) => {
      const stack = draft.network(id)?.spec.Labels[stackLabel];
      const result = removeNetwork(draft, id, context);
      if (stack !== undefined) removeUnusedPlaceholders(draft, stack, context);
      return result;
    },
  },
  attach: { access: "admin", audit: "none", apply: attach },
} satisfies Partial<CoreCommandTable>;
