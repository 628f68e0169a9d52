import type { ServiceId, TaskId } from "../shared/id.ts";
import type { HttpRoute } from "./route.ts";

/*
 * The assignments that the leader sends to ingress nodes. They exist only while the cluster has at least one HTTP
 * route.
 */

export type ProxyItem = RoutesItem | ProxyFileItem | ProxySettingsItem;

/** The routes of one service. Key "routes/<service>". */
export interface RoutesItem {
  readonly kind: "routes";
  readonly serviceId: ServiceId;
  readonly serviceName: string;
  /**
   * The creation time of the service. If two services have the same hostname during a deploy, the older service
   * receives the traffic.
   */
  readonly createdAt: number;
  /** The version of the service that the routes come from. */
  readonly version: number;
  /** The desired number of tasks. */
  readonly replicas: number;
  readonly routes: readonly AssignedRoute[];
  /** The mesh addresses of the tasks that are not the primary. The proxy aborts their open requests. */
  readonly secondaries?: readonly string[];
  /** The certificates that are available for the routes' hosts. */
  readonly certificates: readonly { readonly host: string; readonly fileId: string }[];
}

export interface AssignedRoute extends HttpRoute {
  /** Ready tasks only, sorted, each with its mesh address. */
  readonly backends: readonly { readonly taskId: TaskId; readonly address: string; readonly port: number }[];
  /** The allow list of a route with options. See `toAssignedRoute`. */
  readonly allowWithOptions?: readonly string[];
}

/**
 * A certificate with its key, a password file or a maintenance page. Like a secret, it is never written to a node's
 * disk. Key "proxyFile/<id>".
 */
export interface ProxyFileItem {
  readonly kind: "proxyFile";
  /** See `getProxyFileId`. */
  readonly id: string;
  readonly content: string;
}

/** Key "proxySettings". */
interface ProxySettingsItem {
  readonly kind: "proxySettings";
  readonly trustedProxies: readonly string[];
  /** Set if connections from trusted proxies start with a PROXY protocol header. */
  readonly expectsProxyProtocol?: true;
  readonly acmeThumbprint?: string;
  /** The nodes that are marked as down. Their containers may still be running. */
  readonly downNodes?: readonly DownNodeItem[];
  /** Some of the ingress nodes. Absent if the cluster has only one. */
  readonly witnesses?: readonly WitnessItem[];
}

export interface WitnessItem {
  readonly nodeIndex: number;
  readonly addresses: readonly string[];
}

export interface DownNodeItem {
  readonly nodeIndex: number;
  readonly dataPathAddress: string;
}

/** `name` is the name of a secret or config, or the ID of a certificate. */
export function getProxyFileId(source: "secret" | "config" | "certificate", name: string): string {
  return `${source}/${name}`;
}

export function isProxyItem(item: { readonly kind: string }): item is ProxyItem {
  return item.kind === "routes" || item.kind === "proxyFile" || item.kind === "proxySettings";
}
