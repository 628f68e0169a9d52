import { encodeFilters } from "../../client/api/filters.ts";
import { compareNatural } from "../../client/text/strings.ts";
import { capitalize } from "../../client/text/table.ts";
import type { Info, Node } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { filterFlag, formatFlag, type Listing, printList } from "../template/list.ts";
import { warnAboutTwoManagers } from "./two-managers.ts";

export const list = command({
  usage: "node ls [OPTIONS]",
  summary: "List nodes in the swarm",
  about: "List the nodes in the swarm. An asterisk marks the current node.",
  examples: [
    ["skein node ls", "List all nodes"],
    [
      "skein node ls --filter role=manager --format '{{.Hostname}} {{.ManagerStatus}}'",
      "List the managers and show which is the leader",
    ],
  ],
  next: "run 'skein node ps NAME' to list a node's tasks, or 'skein node update --availability drain NAME' to drain it",
  flags: {
    filter: filterFlag("id, name, role, membership, label or node.label"),
    format: formatFlag("{{.Hostname}} {{.Status}}"),
    quiet: boolFlag("Only display IDs", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const nodes = await api.get<readonly Node[]>("/nodes", { filters: encodeFilters(values.filter) });
    const needsInfo = nodes.length > 0 && values.quiet !== true;
    const info = needsInfo ? await api.get<Info>("/info") : undefined;
    printList(terminal, buildNodeListing(nodes, info?.Swarm), values);
    if (info?.Swarm.Managers === 2) await warnAboutTwoManagers({ api, terminal });
    return 0;
  },
});

const dockerTable =
  "{{.ID}} {{if .Self}}*{{else}} {{end}}\t{{.Hostname}}\t{{.Status}}\t{{.Availability}}\t{{.ManagerStatus}}\t{{.EngineVersion}}";

/** Builds the same table as `docker node ls`, sorted by hostname. Adds a version column during a rolling upgrade. */
export function buildNodeListing(nodes: readonly Node[], self: Info["Swarm"] | undefined): Listing {
  const hasSkeinVersions = nodes.some((node) => getSkeinVersion(node) !== "");
  const hasProblems = nodes.some((node) => getProblem(node) !== "");
  const optionalColumns = [hasSkeinVersions ? "\t{{.SkeinVersion}}" : "", hasProblems ? "\t{{.Problem}}" : ""];
  return {
    titles: {
      ID: "ID",
      Self: "",
      Hostname: "HOSTNAME",
      Status: "STATUS",
      Availability: "AVAILABILITY",
      ManagerStatus: "MANAGER STATUS",
      EngineVersion: "ENGINE VERSION",
      TLSStatus: "TLS STATUS",
      SkeinVersion: "SKEIN VERSION",
      Problem: "PROBLEM",
    },
    table: dockerTable + optionalColumns.join(""),
    rows: nodes
      .toSorted((left, right) => compareNatural(getHostname(left), getHostname(right)))
      .map((node) => ({
        Availability: capitalize(node.Spec.Availability),
        EngineVersion: node.Description.Engine?.EngineVersion ?? "",
        Hostname: getHostname(node),
        ID: node.ID,
        ManagerStatus: formatManagerStatus(node),
        ...(hasProblems && { Problem: getProblem(node) }),
        ...(hasSkeinVersions && { SkeinVersion: getSkeinVersion(node) }),
        Self: node.ID === self?.NodeID,
        Status: capitalize(node.Status.State),
        TLSStatus: formatTlsStatus(node, self),
      })),
  };
}

function getHostname({ Description: { Hostname = "" } }: Node): string {
  return Hostname;
}

/** Returns the node's Skein version, or "" if the node does not report it. */
function getSkeinVersion({ Description: { Engine: engine } }: Node): string {
  return engine?.Labels?.["skein.version"] ?? "";
}

/**
 * Returns the problem that a ready node reports, such as a full disk. Returns "" if the node is not ready, because the
 * status column already shows that state.
 */
function getProblem({ Status: status }: Node): string {
  return status.State === "ready" ? (status.Message ?? "") : "";
}

export function formatManagerStatus({ ManagerStatus: status }: Node): string {
  if (status === undefined) return "";
  if (status.Leader === true) return "Leader";
  return `${capitalize(status.Reachability ?? "unknown")}${status.NonVoter === true ? " (no vote)" : ""}`;
}

/** Reports whether the node's certificate was issued by the current root CA. */
function formatTlsStatus(node: Node, self: Info["Swarm"] | undefined): string {
  const nodeTls = node.Description.TLSInfo;
  const clusterTls = self?.Cluster?.TLSInfo;
  if (nodeTls?.TrustRoot === undefined || clusterTls === undefined) return "Unknown";
  const keys = ["TrustRoot", "CertIssuerSubject", "CertIssuerPublicKey"] as const;
  return keys.every((key) => nodeTls[key] === clusterTls[key]) ? "Ready" : "Needs Rotation";
}
