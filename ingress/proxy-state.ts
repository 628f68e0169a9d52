import type { RouteOptions } from "../model/http/route-options.ts";

/** Everything that the proxy on one node has to serve. */
export interface ProxyState {
  readonly routes: readonly ProxyRoute[];
  readonly certificates: readonly ProxyCertificate[];
  /** CIDR blocks of proxies, such as a CDN, whose X-Forwarded-* headers are accepted. */
  readonly trustedProxies: readonly string[];
  /** If true, connections from trusted proxies must start with a PROXY protocol header. */
  readonly expectsProxyProtocol?: boolean;
  /** If true, the health check fails, so that load balancers send no more requests. Routes are still served. */
  readonly isOutOfService?: boolean;
  /**
   * Set if this node reaches neither most nodes nor any task of some route. Only the health check with the query `strict`
   * then fails. Every node may be affected at once, and a load balancer would then stop the other routes too.
   */
  readonly isCutOff?: boolean;
  /** The addresses of other ingress nodes. See `health.ts`. */
  readonly witnesses?: readonly string[];
  /** The thumbprint of the cluster's ACME account key. With it, any node can respond to any HTTP-01 challenge. */
  readonly acmeThumbprint?: string;
}

export interface ProxyRoute {
  /** Identifies the route across updates, in statistics and in access logs. */
  readonly id: string;
  /** Lowercase host names. "*.example.com" matches exactly one additional label. */
  readonly hosts: readonly string[];
  /**
   * The path prefix: either "/" or a path without a trailing slash, such as "/api". Matching is case-insensitive and
   * compares whole path segments.
   */
  readonly path: string;
  /** If true, the route is served over HTTPS, and plain HTTP requests are redirected. */
  readonly isHttps: boolean;
  /** If true, Skein orders the certificates for the hosts, so the proxy responds to their ACME challenges. */
  readonly usesAcme?: boolean;
  /** The tasks that may receive new requests. */
  readonly endpoints: readonly Endpoint[];
  /**
   * The desired number of tasks. If this number is above zero and there are no endpoints, requests wait until a task is
   * available.
   */
  readonly replicas: number;
  readonly stripPath?: boolean;
  /** Connect to the tasks with unencrypted HTTP/2, as gRPC requires. */
  readonly isHttp2?: boolean;
  /** If true, a cookie ensures that all requests from the same browser go to the same task. */
  readonly isSticky?: boolean;
  /** The CIDR blocks of the clients that are allowed to use the route. */
  readonly allow?: readonly string[];
  /** "user:hash" lines for basic authentication. An empty list denies everyone. */
  readonly users?: readonly string[];
  /** Redirect to this host instead of forwarding to a task. */
  readonly redirectTo?: string;
  /**
   * If set, the proxy responds with status 503 and this HTML instead of forwarding to a task. An empty string selects
   * the default page.
   */
  readonly maintenancePage?: string;
  /** The HTML of the proxy's own responses with status 502, 503 and 504. */
  readonly errorPage?: string;
  readonly options?: RouteOptions;
  /** Required by `options.forwardAuth`. */
  readonly authTarget?: AuthTarget;
}

/** The route of an authentication service. */
export interface AuthTarget {
  readonly routeId: string;
  /** The Host header of the subrequests. */
  readonly host: string;
}

export interface Endpoint {
  /** The task's mesh address. */
  readonly address: string;
  readonly port: number;
}

export interface ProxyCertificate {
  /** The host name or wildcard for which the certificate is served. Any other names in the certificate are ignored. */
  readonly host: string;
  /** The certificate chain and the private key, in PEM format. */
  readonly pem: string;
  /** The ID of the service that uses the certificate. Services take turns when many certificates have to be loaded. */
  readonly owner?: string;
}
