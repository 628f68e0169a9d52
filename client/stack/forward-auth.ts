import type { Service } from "../../model/api/responses.ts";
import type { RouteSummary } from "../../model/api/route-responses.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { listAuthServices, toRouteKeys } from "../compose/convert/route-references.ts";
import { toServiceSpec } from "../compose/convert/service-spec.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import { getStartOrder } from "../compose/schema/depends-on.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";

/* Keeps a deploy from leaving routes without their authentication service, because such routes deny every request. */

interface StackFile {
  readonly stack: string;
  readonly compose: Compose;
}

type Services = NonNullable<Compose["services"]>;
type NamedLabels = Pick<Service["Spec"], "Name" | "Labels">;

/** Throws if a route would still name one of the services that the deploy is about to prune. */
export async function requireUnusedForAuth(api: Api, request: StackFile, orphans: readonly Service[]): Promise<void> {
  const routedOrphans = orphans.filter(({ Spec }) => Object.keys(toRouteKeys(Spec.Labels)).length > 0);
  if (routedOrphans.length === 0) return;
  const deployed = listSpecs(request);
  const replacedNames = new Set([...deployed, ...orphans.map(({ Spec }) => Spec)].map(({ Name }) => Name));
  const others = (await api.get<readonly Service[]>("/services"))
    .map(({ Spec }) => Spec)
    .filter(({ Name }) => !replacedNames.has(Name));
  for (const { Name: name } of routedOrphans.map(({ Spec }) => Spec)) {
    // A name without the stack's prefix remains in the file if only the service was renamed.
    const namesInFile = [name, name.slice(request.stack.length + 1)];
    const users = [
      ...deployed.filter((spec) => listAuthServices(spec.Labels).some((target) => namesInFile.includes(target))),
      ...others.filter((spec) => listAuthServices(spec.Labels).includes(name)),
    ];
    if (users.length === 0) continue;
    throw new CliError(
      `failed to prune service ${name}: it is the forward-auth service of ${users.map(({ Name }) => Name).join(", ")}. ` +
        "Deploy without --prune, change forward-auth of those services, and then deploy with --prune",
    );
  }
}

/**
 * Returns the file's services with an additional dependency wherever a protected service switches to an authentication
 * service that this deploy creates. Its routes would otherwise deny all requests until that service has started.
 */
export function withAuthDependencies(request: StackFile, existing: ReadonlyMap<string, Service>): Services {
  const { stack, compose } = request;
  let services = compose.services ?? {};
  const getKey = (name: string): string => name.slice(stack.length + 1);
  const specs = listSpecs(request);
  const newNames = specs.map(({ Name }) => Name).filter((name) => !existing.has(name));
  for (const spec of specs) {
    const before = existing.get(spec.Name)?.Spec;
    // Protection for a public service must not wait.
    if (before === undefined || listAuthServices(before.Labels).length === 0) continue;
    for (const target of listAuthServices(spec.Labels).filter((name) => newNames.includes(name))) {
      const service = services[getKey(spec.Name)];
      const dependencies = { [getKey(target)]: {}, ...service?.depends_on };
      const ordered = { ...services, [getKey(spec.Name)]: { ...service, depends_on: dependencies } };
      const isAcyclic = getStartOrder(ordered).flat().length === specs.length;
      if (isAcyclic) services = ordered;
    }
  }
  return services;
}

/** Returns exit code 1 if a route of the file has tasks, but its authentication service cannot respond. */
export async function reportAuthProblems({ api, terminal }: ClientContext, request: StackFile): Promise<number> {
  const service = listSpecs(request).flatMap((spec) => (listAuthServices(spec.Labels).length > 0 ? [spec.Name] : []));
  if (service.length === 0) return 0;
  const routes = await api.get<readonly RouteSummary[]>("/skein/v1/routes", {
    filters: encodeFilters([], { service }),
  });
  const failed = routes.filter(({ AuthProblem, ReadyBackends }) => AuthProblem !== undefined && ReadyBackends > 0);
  for (const { ServiceName, URLs, AuthProblem } of failed) {
    const message = `service ${ServiceName} is deployed, but ${URLs[0]} responds with status 503: ${AuthProblem}`;
    terminal.warn(`${escapeLine(message)}\n`);
  }
  return failed.length === 0 ? 0 : 1;
}

function listSpecs({ stack, compose }: StackFile): readonly NamedLabels[] {
  return Object.keys(compose.services ?? {}).map((key) =>
    toServiceSpec(stack, key, compose, { secrets: [], configs: [] }),
  );
}
