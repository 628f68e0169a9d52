import type { RouteSummary } from "../../model/api/route-responses.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";

/**
 * Runs a command that removes services, and then warns about each removed service that a remaining route names in its
 * `forward-auth`. Docker's API has no warnings in the response to a removal.
 */
export async function withAuthWarnings(context: ClientContext, remove: () => Promise<number>): Promise<number> {
  const authRoutes = (await listRoutes(context))?.filter(
    ({ ProtectedServices, ProtectsOtherStacks }) => ProtectedServices !== undefined || ProtectsOtherStacks === true,
  );
  const exitCode = await remove();
  if (authRoutes === undefined || authRoutes.length === 0) return exitCode;
  const remaining = (await listRoutes(context))?.map(({ ServiceName }) => ServiceName);
  for (const [name, route] of new Map(authRoutes.map((each) => [each.ServiceName, each]))) {
    if (remaining === undefined || remaining.includes(name)) continue;
    const users = listUsers(route, (user) => remaining.includes(user));
    if (users.length === 0) continue;
    const message = `${name} was the forward-auth service of ${users.join(", ")}, whose protected routes now respond with status 503: deploy ${name} again, or change forward-auth`;
    context.terminal.warn(`${escapeLine(message)}\n`);
  }
  return exitCode;
}

/** Warns about each of these services that the `forward-auth` of any other service names. */
export async function warnAboutStoppedAuth(context: ClientContext, stopped: readonly string[]): Promise<void> {
  const routes = (await listRoutes(context)) ?? [];
  for (const name of stopped) {
    const users = routes
      .filter(({ ServiceName }) => ServiceName === name)
      .flatMap((route) => listUsers(route, (user) => !stopped.includes(user)));
    if (users.length === 0) continue;
    const message = `${name} is the forward-auth service of ${[...new Set(users)].join(", ")}, whose protected routes respond with status 503 until ${name} is started again`;
    context.terminal.warn(`${escapeLine(message)}\n`);
  }
}

function listUsers(route: RouteSummary, isAffected: (service: string) => boolean): readonly string[] {
  return [
    ...(route.ProtectedServices ?? []).filter(isAffected),
    ...(route.ProtectsOtherStacks === true ? ["services of other stacks"] : []),
  ];
}

/** Returns undefined on failure. The removal reports the error itself. */
async function listRoutes({ api }: ClientContext): Promise<readonly RouteSummary[] | undefined> {
  try {
    return await api.get("/skein/v1/routes");
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}
