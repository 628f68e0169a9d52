import { readFileSync } from "node:fs";
import { getErrorMessage } from "../../../base/error.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { driverName } from "../../container-networking.ts";
import { computeDesiredState, type DesiredDataPlane } from "../../desired-state.ts";
import { NameserverHealth } from "../../dns/nameserver-order.ts";
import { dockerDefaultNameservers } from "../../dns/resolv-conf.ts";
import { buildZone } from "../../dns/zone.ts";
import { isMeshAddress } from "../../nft/host-rules.ts";
import {
  buildFallbackRules,
  fallbackPorts,
  getFallbackTable,
  resolverPorts,
  watchdogPort,
} from "../../nft/resolver-rules.ts";
import { script } from "../../nft/script.ts";
import { AttachmentStore } from "../driver/attachment-store.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { createOwnedTable } from "../nft/process-table.ts";
import { Resolver } from "./resolver.ts";

/** Answers the UDP DNS queries of this node's tasks from a separate process, while skeind is not running. */
export interface FallbackResolver {
  /** Replaces the DNS records. This does not change which tasks have their queries redirected. */
  update(assignments: Assignments): void;
  /** Sends new queries to skeind again. Queries that this process has already received are still answered. */
  stopRedirecting(): Promise<void>;
  close(): Promise<void>;
}

/** Any MTU will do here, because DNS records do not depend on it. */
const placeholderMtu = 1_500;

/**
 * Redirects DNS queries from the tasks in `assignments` to this process. Tasks that start later still use skeind's
 * resolver, because they need its responses to be delayed until their nftables rules exist. Returns undefined if the
 * node has no tasks. `stateDir` is the data plane's state directory; this function only reads it.
 */
export async function startFallbackResolver(
  stateDir: string,
  assignments: Assignments,
  reason: "upgrade" | "failure",
): Promise<FallbackResolver | undefined> {
  const initialState = computeDesiredState(assignments, placeholderMtu);
  const clients = initialState?.tasks.flatMap(({ gatewayAddress }) => gatewayAddress || []) ?? [];
  if (initialState === undefined || clients.length === 0) return undefined;
  let desired: DesiredDataPlane = initialState;
  let zone = buildZone(desired);
  const store = new AttachmentStore(stateDir);
  const resolver = new Resolver({
    resolvConf: "/etc/resolv.conf",
    fallback: dockerDefaultNameservers,
    health: new NameserverHealth(),
    isSkeinResolver: (address) => isMeshAddress(address, desired),
    zone: () => Promise.resolve(zone),
    ready: () => Promise.resolve(),
    hasOtherEgress: (client) => store.hasOtherEgress(client),
  });
  const host = new NetworkStack();
  const port = await resolver.listen(zone.self, reason === "upgrade" ? fallbackPorts : [watchdogPort]);
  const close = async (): Promise<void> => {
    await resolver.close();
    await host.close();
  };
  try {
    // Use a table that the kernel removes when this process exits. skeind would never remove the table, so a table left
    // behind by a crash would break the tasks' DNS until the next reboot.
    await createOwnedTable(host, getFallbackTable(port), buildFallbackRules(zone.self, port, clients));
  } catch (error) {
    await close();
    const requirement = "the fallback resolver needs Linux 5.12 and nftables 0.9.9";
    throw new Error(`failed to redirect DNS queries (${requirement}): ${getErrorMessage(error)}`);
  }
  return {
    update(changed) {
      // Keep the previous state if the assignments are missing. They are briefly missing when the worker stops, because
      // it then moves its state from one file to another.
      desired = computeDesiredState(changed, placeholderMtu) ?? desired;
      zone = buildZone(desired, zone);
    },
    stopRedirecting: () => host.nft(script`flush chain ${getFallbackTable(port)} redirect_queries`),
    close,
  };
}

/**
 * Returns the path of the plugin socket. Every version of skeind recreates this socket when it starts. The fallback
 * process watches the socket to detect a restart.
 */
export function getPluginSocketPath(pluginDir: string): string {
  return `${pluginDir}/${driverName}.sock`;
}

/** Whether skeind's resolver is listening. Its TCP socket is not checked, because a host can have very many of those. */
export function isMainResolverListening(pluginDir: string): boolean {
  // Matches the unconnected sockets that are bound to a single address.
  const sockets = readFileSync("/proc/net/udp", "utf8").matchAll(/: (?!0{8})\w{8}:(\w{4}) 0{8}:0{4} /g);
  const ports = new Set([...sockets].map(([, port = ""]) => Number.parseInt(port, 16)));
  if (resolverPorts.some((port) => ports.has(port))) return true;
  // After a downgrade, skeind may listen on port 53. Other DNS servers use that port too, so check that skeind is running.
  return ports.has(53) && readFileSync("/proc/net/unix", "utf8").includes(` ${getPluginSocketPath(pluginDir)}\n`);
}
