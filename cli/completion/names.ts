import { namespaceLabel } from "../../client/compose/convert/stack-plan.ts";
import type { Network, Node, Service } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";
import { listContextNames } from "../context/store.ts";

type NameLister = (context: Context, stack: string | undefined) => Promise<readonly (string | undefined)[]>;

/** `poll` does not wait for unavailable managers. */
function createLister<Item>(path: string, getName: (item: Item) => string | undefined): NameLister {
  return async ({ api, signal }) => (await api.poll<readonly Item[]>(path, {}, signal)).map(getName);
}

const getSpecName = ({ Spec }: { readonly Spec: { readonly Name: string } }): string => Spec.Name;

/** After a STACK argument, services have the names from the compose file. */
const listServices: NameLister = async ({ api, signal }, stack) => {
  const services = await api.poll<readonly Service[]>("/services", {}, signal);
  if (stack === undefined) return services.map(getSpecName);
  return services
    .filter(({ Spec }) => Spec.Labels[namespaceLabel] === stack)
    .map(({ Spec: { Name } }) => (Name.startsWith(`${stack}_`) ? Name.slice(stack.length + 1) : Name));
};

/** HTTPS is the default scheme of `route inspect`. */
const listRouteUrls: NameLister = async ({ api, signal }) =>
  (await api.poll("/skein/v1/routes", {}, signal))
    .flatMap(({ URLs }) => URLs)
    .map((url) => url.replace(/^https:\/\//, ""));

/** The keys are the placeholders of the usage lines. */
const listers: ReadonlyMap<string, NameLister> = new Map(
  Object.entries({
    SERVICE: listServices,
    ROUTE: listRouteUrls,
    STACK: createLister<Service>("/services", ({ Spec }) => Spec.Labels[namespaceLabel]),
    NODE: createLister<Node>("/nodes", ({ Description }) => Description.Hostname),
    NETWORK: createLister<Network>("/networks", ({ Name }) => Name),
    SECRET: createLister("/secrets", getSpecName),
    CONFIG: createLister("/configs", getSpecName),
    VOLUME: createLister<{ readonly Name: string }>("/skein/v1/volumes", ({ Name }) => Name),
    CONTEXT: async ({ environment }: Context) => listContextNames(environment),
  }),
);

export function hasNames(placeholder: string): boolean {
  return listers.has(placeholder);
}

/** Omits names that would need quoting. Other users choose these names, and the shell inserts them into a command. */
export async function listNames(context: Context, placeholder: string, stack?: string): Promise<readonly string[]> {
  const names = (await listers.get(placeholder)?.(context, stack)) ?? [];
  return [...new Set(names)].filter((name): name is string => /^\w[\w.:/-]*$/.test(name ?? "")).toSorted();
}
