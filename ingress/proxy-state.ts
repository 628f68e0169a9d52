/** Everything that the proxy on one node has to serve. */
export interface ProxyState {
  readonly routes: readonly ProxyRoute[];
  readonly certificates: readonly ProxyCertificate[];
  /** CIDR blocks of proxies, such as a CDN, whose X-Forwarded-* headers are accepted. */
  readonly trustedProxies: readonly string[];
  /** The thumbprint of the cluster's ACME account key. With it, any node can respond to any HTTP-01 challenge. */
  readonly acmeThumbprint?: string;
}

export interface ProxyRoute {
  /** Identifies the route across updates, in statistics and in access logs. */
  readonly id: string;
  /** Lowercase host names. "*.example.com" matches exactly one additional label. */
  readonly hosts: readonly string[];
  /** "/" or a prefix without a trailing slash, such as "/api". It matches whole path segments, in any case. */
  readonly path: string;
  /** If true, the route is served over HTTPS, and plain HTTP requests are redirected. */
  readonly isHttps: boolean;
  /** The tasks that may receive new requests. */
  readonly endpoints: readonly Endpoint[];
  /** The desired number of tasks. If it is above zero while there are no endpoints, requests wait for a task. */
  readonly replicas: number;
  readonly stripPath?: boolean;
  /** Connect to the tasks with unencrypted HTTP/2, as gRPC requires. */
  readonly isHttp2?: boolean;
  /** Send all requests of a browser to the same task, by means of a cookie. */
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
}
