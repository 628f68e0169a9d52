import { isGrantFor, isSessionOf } from "../../../model/cluster/access.ts";
import type { View } from "../../../model/cluster/view.ts";
import { parseGrantRequest } from "../../../model/parse/grant-request.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { GrantId } from "../../../model/shared/id.ts";
import { streamBackup } from "../../api/cluster-backup/routes.ts";
import { respondCreated, respondNoContent, respondOk, respondWithWarningList } from "../../api/command-route.ts";
import { readJson } from "../../api/http/body.ts";
import { createJoinToken } from "../../api/routes/skein/join-token.ts";
import { updateSwarm } from "../../api/routes/swarm.ts";
import { describeClusterChanges, describeGrant, describeJoinToken } from "../audit/describe.ts";
import { done } from "../check.ts";
import { finishRotation, markNodesRotated } from "../cluster/ca-rotation.ts";
import { seedCluster, updateCluster } from "../cluster/cluster.ts";
import { putGrant, removeGrant } from "../cluster/grant.ts";
import { addDerivedToken } from "../cluster/join-token.ts";
import { adoptBackup, resumeSchedules } from "../cluster/restore.ts";
import { activateUnlockKey } from "../cluster/unlock-keys.ts";
import type { CoreCommandTable } from "./definition.ts";
import { signInCommands } from "./sign-in.ts";

export const clusterCommands = {
  ...signInCommands,
  updateCluster: {
    routes: [{ method: "POST", path: "/swarm/update", role: "admin", handle: updateSwarm, replay: respondOk }],
    access: "admin",
    audit: {
      table: "cluster",
      action: "swarm update",
      getDetails: (command, { before }) => describeClusterChanges(before, command),
    },
    apply: updateCluster,
  },
  createJoinToken: {
    routes: [
      // A retry creates a second token, but that is harmless, because no client has received the first token.
      { method: "POST", path: "/skein/v1/join-tokens", role: "admin", isRepeatable: true, handle: createJoinToken },
    ],
    access: "admin",
    audit: {
      table: "cluster",
      action: "swarm join-token",
      getSubject: ({ role }) => role,
      getDetails: describeJoinToken,
    },
    apply: addDerivedToken,
  },
  noteBackup: {
    routes: [{ method: "GET", path: "/skein/v1/backup", role: "admin", streams: true, handle: streamBackup }],
    access: "admin",
    audit: {
      table: "cluster",
      action: "swarm backup",
      getDetails: ({ recipients }) => recipients.map((recipient) => `recipient ${recipient}`),
      isReadOnly: true,
    },
    apply: () => done,
  },
  restoreBackup: {
    access: "admin",
    audit: {
      table: "node",
      action: "swarm restore",
      getDetails: ({ backupCreatedAt }) => [`backup of ${backupCreatedAt}`],
    },
    apply: adoptBackup,
  },
  resumeSchedules: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/resume",
        role: "admin",
        parse: () => ({}),
        respond: respondWithWarningList,
      },
    ],
    access: "admin",
    audit: { table: "cluster", action: "swarm resume" },
    apply: resumeSchedules,
  },
  seedCluster: { access: "admin", audit: "none", apply: seedCluster },
  finishRoot: { access: "admin", audit: "none", apply: finishRotation },
  expectOnRoot: { access: "admin", audit: "none", apply: markNodesRotated },
  activateUnlockKey: { access: "admin", audit: "none", apply: activateUnlockKey },

  putGrant: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/access",
        role: "admin",
        parse: (call, rows) => ({ grant: parseGrantRequest(readJson(call), rows.now(), rows.view().cluster()?.oidc) }),
        respond: respondCreated,
      },
    ],
    access: "admin",
    audit: {
      table: "grant",
      action: "access grant",
      getSubject: ({ grant }) => grant.name,
      getDetails: ({ grant }) => describeGrant(grant),
    },
    apply: (draft, { grant }, context) => putGrant(draft, grant, context),
  },
  removeGrant: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/access/:name",
        role: "admin",
        parse: ({ params }, rows) => findRevocation(rows.view(), params["name"] ?? ""),
        respond: respondNoContent,
      },
    ],
    access: "admin",
    audit: { table: "grant", action: "access revoke" },
    apply: (draft, { id, user }) => removeGrant(draft, id, user),
  },
} satisfies Partial<CoreCommandTable>;

/** Accepts only a full name or ID, so that a prefix cannot revoke the wrong user's access. */
function findRevocation(view: View, name: string): { readonly id: GrantId; readonly user?: string } {
  const grants = [...view.grants()];
  const found = grants.find((row) => row.name === name) ?? grants.find(({ id }) => id === name);
  if (found !== undefined) return { id: found.id, ...(name.includes("@") && { user: name }) };
  const personal = grants.find((row) => isGrantFor(row, name)) ?? grants.find((row) => isSessionOf(row, name));
  if (personal === undefined) throw new SkeinError("NOT_FOUND", { kind: "grant for", name });
  return { id: personal.id, user: name };
}
