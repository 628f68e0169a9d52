import type { SessionRequest } from "../../../model/cluster/access.ts";
import { asId, type GrantId } from "../../../model/shared/id.ts";
import { getIdParameter, respondCreated, respondNoContent, respondWithWarningList } from "../../api/command-route.ts";
import { readJson } from "../../api/http/body.ts";
import { putProvider } from "../../api/routes/skein/oidc.ts";
import { done } from "../check.ts";
import { recordGrantUse } from "../cluster/grant.ts";
import { endSessions, setOidcProvider, startSession } from "../cluster/session.ts";
import type { CoreCommandTable } from "./definition.ts";

/* The routes for sessions are internal: a manager calls them after it has verified the user (node/api/login/). */

export const signInCommands = {
  setOidcProvider: {
    routes: [
      { method: "POST", path: "/skein/v1/oidc", role: "admin", handle: putProvider, replay: respondWithWarningList },
      { method: "DELETE", path: "/skein/v1/oidc", role: "admin", parse: () => ({}), respond: respondWithWarningList },
    ],
    access: "admin",
    audit: {
      table: "cluster",
      action: "access oidc",
      getSubject: ({ provider }) => provider?.issuer ?? "--disable",
      getDetails: ({ provider }) => (provider === undefined ? [] : [`client ${provider.clientId}`]),
    },
    apply: (draft, { provider }) => setOidcProvider(draft, provider),
  },
  startSession: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/sessions",
        role: "admin",
        isInternal: true,
        parse: (call) => ({ session: readJson(call) as SessionRequest }), // The cast is safe because a manager wrote the body.
        respond: respondCreated,
      },
    ],
    access: "admin",
    audit: {
      table: "grant",
      action: "login",
      getSubject: () => "",
      getDetails: ({ session }) => [`subject ${session.subject}`],
    },
    apply: (draft, { session }, context) => startSession(draft, session, context),
  },
  recordGrantUse: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/grant-uses/:id",
        role: "admin",
        isInternal: true,
        parse: (call): { id: GrantId } => ({ id: asId(getIdParameter(call)) }),
        respond: respondNoContent,
      },
    ],
    access: "admin",
    audit: "none",
    apply: (draft, { id }, context) => recordGrantUse(draft, id, context),
  },
  endSession: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/sessions/:id",
        role: "admin",
        isInternal: true,
        parse: (call): { id: GrantId } => ({ id: asId(getIdParameter(call)) }),
        respond: respondNoContent,
      },
    ],
    access: "admin",
    audit: "none",
    apply: (draft, command) => {
      endSessions(draft, ({ id }) => id === command.id);
      return done;
    },
  },
} satisfies Partial<CoreCommandTable>;
