import { getErrorMessage } from "../../../../base/error.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { getAllHosts } from "../../../../model/http/route.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import type { Node } from "../../../../model/node/node.ts";
import { getNodeName, type Problem } from "../../../api/doctor/report.ts";
import type { DoctorPort } from "../../../api/doctor/run.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { createResolver, resolveAddresses } from "../acme/io/dns-lookup.ts";
import { findDnsProblems } from "../public-dns/problems.ts";
import { findSoleNodes, listKnownAddresses, type SoleNode } from "../public-dns/sole-node.ts";
import { labelCommand } from "../public-dns/targets.ts";

/* Finds the route hosts that resolve to only one of several ingress nodes. The doctor also reports DNS problems. */

interface HostLookup {
  readonly host: string;
  readonly soleNodes: readonly SoleNode[];
  readonly error?: string;
}

const timeoutMs = 5_000;
const maxConcurrentLookups = 32;
const maxListedHosts = 5;

export async function checkRouteHosts(
  nodes: readonly Node[],
  { manager, report }: Pick<DoctorPort, "manager" | "report">,
): Promise<void> {
  // A finding needs a node, and a manager maintains the records.
  const subject = nodes.find((node) => node.manager !== undefined);
  if (subject !== undefined) {
    for (const { title, cause, command } of findDnsProblems(manager.view()))
      report.add("public-address", [subject], {
        cause: `${title}: ${cause}`,
        fix: `run \`${command}\``,
        isWarning: true,
      });
  }
  const lookups = await lookUpHosts(manager.view());
  if (lookups.length === 0) return;
  for (const node of listIngressNodes(manager.view()).filter(({ id }) => nodes.some((tested) => tested.id === id))) {
    const problems = listProblems(lookups, node);
    if (problems.length === 0) report.add("public-address", [node], undefined);
    for (const problem of problems) report.add("public-address", [node], { ...problem, isWarning: true });
  }
}

export async function listOutageWarnings(view: View, node: Node): Promise<readonly string[]> {
  if (!listIngressNodes(view).some(({ id }) => id === node.id)) return [];
  return listProblems(await lookUpHosts(view), node).map(({ cause, fix }) => `${cause}; ${fix}`);
}

function listProblems(lookups: readonly HostLookup[], node: Node): readonly Problem[] {
  const select = (isCertain: boolean): readonly HostLookup[] =>
    lookups.filter(({ soleNodes }) =>
      soleNodes.some((sole) => sole.node.id === node.id && sole.isCertain === isCertain),
    );
  const [certain, possible, failed] = [select(true), select(false), lookups.filter(({ error }) => error !== undefined)];
  const name = getNodeName(node);
  return [
    certain.length > 0 && {
      cause: `${formatHosts(certain)} ${certain.length === 1 ? "resolves" : "resolve"} only to ${name}, so clients would not reach the other ingress nodes if ${name} failed`,
      fix: "use health-driven DNS (`skein ingress update --dns-name-add`), a floating IP or a load balancer; after such a change, wait until the previous TTL has expired",
    },
    possible.length > 0 && {
      cause: `${formatHosts(possible)} may resolve only to ${name}, whose public address is not known`,
      fix: `run \`${labelCommand}\` with the node's own address, and check again`,
    },
    failed.length > 0 && {
      cause: `the leader failed to resolve ${formatHosts(failed)} (${failed[0]?.error})`,
      fix: "check the leader's nameservers, or set `skein ingress update --dns-resolver`",
    },
  ].filter((problem) => problem !== false);
}

function formatHosts(lookups: readonly HostLookup[]): string {
  const hosts = lookups.map(({ host }) => host).sort();
  const more = hosts.length > maxListedHosts ? ` and ${hosts.length - maxListedHosts} more` : "";
  return `${hosts.slice(0, maxListedHosts).join(", ")}${more}`;
}

/** Omits the hosts without records. Sends no query unless a second node has an address that clients could use. */
async function lookUpHosts(view: View): Promise<readonly HostLookup[]> {
  const nodes = listIngressNodes(view).filter((node) => listKnownAddresses(node).length > 0);
  if (nodes.length < 2) return [];
  const routes = listVisibleServices(view).flatMap(({ spec }) => getServiceSettings(spec).routes);
  const pendingHosts = new Set(routes.flatMap(getAllHosts)).values();
  const resolver = createResolver(view.ingress()?.settings.dnsResolver);
  const deadline = AbortSignal.timeout(timeoutMs);
  deadline.addEventListener("abort", () => resolver.cancel());
  const lookups: HostLookup[] = [];
  const lookUp = async (host: string): Promise<void> => {
    try {
      deadline.throwIfAborted();
      const addresses = await resolveAddresses(resolver, host.replace("*", "skein-doctor"));
      if (addresses.length > 0) lookups.push({ host, soleNodes: findSoleNodes(nodes, addresses) });
    } catch (error) {
      lookups.push({ host, soleNodes: [], error: deadline.aborted ? "timeout" : getErrorMessage(error) });
    }
  };
  const work = async (): Promise<void> => {
    for (const host of pendingHosts) await lookUp(host);
  };
  await Promise.all(Array.from({ length: maxConcurrentLookups }, work));
  return lookups;
}
