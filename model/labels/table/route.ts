import {
  authService,
  bodySize,
  headerNames,
  headers,
  hosts,
  maintenance,
  origins,
  pathPrefix,
  rateLimit,
  reference,
  tlsSource,
} from "./route-values.ts";
import { addressList } from "./service-values.ts";
import { type Declaration, duration, flag, integer, oneOf } from "./value-types.ts";

interface RouteDeclaration extends Declaration {
  /** Whether the value `off` under `x-skein` removes the setting. An empty value is an error, so an unset variable opens no route. */
  readonly isRemovable?: boolean;
}

/** Declares the settings of an HTTP route. Their labels are "skein.http.KEY" and "skein.http.NAME.KEY". */
export const routeSettings = {
  host: {
    type: hosts("shop.example.com,*.example.org"),
    description: "Required. Write international names in Punycode",
  },
  port: {
    type: integer(1, 65_535, "a port number"),
    description: "Required. The port that the container listens on",
  },
  path: {
    type: pathPrefix,
    default: "/",
    description: "The route serves the requests below this path",
  },
  "strip-path": {
    type: flag,
    default: "false",
    description: "`true` removes the prefix before the request is forwarded",
  },
  protocol: {
    type: oneOf("http", "http2", "grpc"),
    default: "http",
    description: "The protocol that the proxy uses to reach the task. The last two use HTTP/2 without TLS",
  },
  tls: {
    type: tlsSource,
    default: "auto",
    description:
      "The source of the certificate: ACME (by default Let's Encrypt), Skein's own CA, or a secret. `off` serves the route only over HTTP",
  },
  "redirect-from": {
    type: hosts("www.example.com"),
    isRemovable: true,
    description: "Hosts that redirect to the route's first host with status 308",
  },
  sticky: {
    type: flag,
    default: "false",
    description: "`true` sets a cookie that keeps a client on one task",
  },
  allow: {
    type: addressList("203.0.113.7,10.0.0.0/8"),
    defaultNote: "as in the route above, or all",
    isRemovable: true,
    description: "Other clients get status 403",
  },
  auth: {
    type: reference("secret"),
    defaultNote: "as in the route above, or none",
    isRemovable: true,
    description: "Turns on basic authentication. The secret has one `USER:HASH` line for each user",
  },
  maintenance: {
    type: maintenance,
    default: "false",
    description:
      "`true` makes the route respond with a built-in maintenance page. `config:NAME` uses the HTML in that config instead",
  },
  "response-headers": {
    type: headers("response"),
    description: "Headers to set in responses. An empty value deletes the header",
  },
  "request-headers": {
    type: headers("request"),
    description: "Headers to set in requests. An empty value deletes the header",
  },
  cors: {
    type: origins,
    isRemovable: true,
    description: "Origins that may call the route from a browser",
  },
  compress: {
    type: flag,
    default: "false",
    description: "`true` compresses text responses with gzip",
  },
  "rate-limit": {
    type: rateLimit,
    isRemovable: true,
    description: "Applies to each client on each node",
  },
  "max-body": {
    type: bodySize,
    isRemovable: true,
    description: "The largest request body",
  },
  timeout: {
    type: duration({ min: "1s", max: "24h" }),
    defaultNote: "`1h`",
    description: "How long the proxy waits while the task sends no data, before the request fails",
  },
  "forward-auth": {
    type: authService,
    defaultNote: "as in the route above, or none",
    isRemovable: true,
    description: "The proxy asks this service to authenticate every request",
  },
  "forward-auth-headers": {
    type: headerNames,
    description: "Headers that the proxy copies from the authentication service's response into the request",
  },
  "error-page": {
    type: reference("config"),
    isRemovable: true,
    description: "The HTML of the proxy's own responses with status 502, 503 and 504",
  },
} as const satisfies Readonly<Record<string, RouteDeclaration>>;

export type RouteKey = keyof typeof routeSettings;

export function findRouteSetting(key: string): RouteDeclaration | undefined {
  return Object.hasOwn(routeSettings, key) ? routeSettings[key as RouteKey] : undefined;
}
