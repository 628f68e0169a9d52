import type { CertificateFailure } from "../http/certificate.ts";

export const routeStatuses = [
  "ready",
  "degraded",
  "maintenance",
  "no-backends",
  "pending",
  "failing",
  "failed",
] as const;
export type RouteStatus = (typeof routeStatuses)[number];

/** One entry in the response to `GET /skein/v1/routes`. */
export interface RouteSummary {
  /** "SERVICE_ID/NAME". */
  readonly ID: string;
  /** "" for the unnamed route. */
  readonly Name: string;
  readonly ServiceID: string;
  readonly ServiceName: string;
  readonly Stack: string;
  /** One URL per host. */
  readonly URLs: readonly string[];
  readonly RedirectFrom: readonly string[];
  readonly Port: number;
  readonly TLS: "auto" | "internal" | "off" | "secret";
  /** The route's other labels, by key, such as "rate-limit". Secrets and configs appear by name. Absent if there are none. */
  readonly Options?: Readonly<Record<string, string>>;
  readonly ReadyBackends: number;
  readonly DesiredBackends: number;
  readonly Certificates: readonly RouteCertificate[];
  readonly Status: RouteStatus;
  /** Set if no proxy serves the route. */
  readonly IsUnserved?: true;
  /** Set while a proxy loads the basic authentication secret. The users of a previous secret stay valid until then. */
  readonly IsLoadingUsers?: boolean;
  /** Set if the route responds with status 503 because its `forward-auth` service cannot respond. Contains the cause. */
  readonly AuthProblem?: string;
  /** The services whose `forward-auth` names this route's service. */
  readonly ProtectedServices?: readonly string[];
  /** Set if the `forward-auth` of a service that the caller cannot see names this route's service. */
  readonly ProtectsOtherStacks?: boolean;
  /** The problems of the route and of its tasks. Each message includes the cause. */
  readonly Problems: readonly string[];
}

export interface RouteCertificate {
  /** The hostname or wildcard name of the certificate, or the name of the secret that contains the certificate. */
  readonly Name: string;
  /** In RFC 3339 format. Absent until the certificate is issued. */
  readonly NotAfter?: string;
  /** The organization and common name of the CA, such as "Let's Encrypt R11". Absent until the certificate is issued. */
  readonly Issuer?: string;
  /** Set in a route summary if the managers report a problem with the certificate, such as an approaching expiry. */
  readonly HasProblem?: true;
  /**
   * Present if the most recent certificate order failed. `RetryAt` is absent if the user has to fix the cause before a
   * retry.
   */
  readonly Failure?: { readonly Code: CertificateFailure["code"]; readonly Message: string; readonly RetryAt?: string };
}

/** The response of `GET /skein/v1/routes/inspect`. It describes a GET request that passes the route's access checks. */
export interface RouteInspection {
  /** The URL as a browser would request it. */
  readonly URL: string;
  readonly Result:
    | "forward"
    | "redirect"
    | "maintenance"
    | "built-in"
    | "no-tasks"
    | "no-route"
    | "no-certificate"
    | "bad-path"
    | "failed";
  /** Explains the result. */
  readonly Message: string;
  /** The absolute URL of a redirect. */
  readonly Location?: string;
  /** The path and query string that a task receives. */
  readonly ForwardedPath?: string;
  readonly Route?: RouteSummary;
  /** The certificate that the proxy presents for an HTTPS URL. */
  readonly Certificate?: RouteCertificate;
  /** The tasks that receive the route's requests. */
  readonly Tasks: readonly RouteTask[];
}

export interface RouteTask {
  readonly ID: string;
  readonly Name: string;
  readonly Node: string;
  /** The task's mesh address and port. */
  readonly Address: string;
}

/** An item of `GET /skein/v1/routes/pending`. */
export interface PendingProxy {
  readonly NodeID: string;
  readonly Hostname: string;
  /** Set if the node has tried to apply the routes, and has failed. It keeps trying. Also set if `IsExposed` is. */
  readonly Error?: string;
  /** Set if the proxy still admits clients that the current routes reject. */
  readonly IsExposed?: true;
  /** Set if every proxy has failed. */
  readonly IsUnserved?: true;
}

/** The response of `GET /skein/v1/routes/traffic`. */
export interface TrafficResponse {
  /**
   * A route appears only after a node's counters have been sampled twice, because rates are computed from two samples.
   */
  readonly Routes: readonly RouteTraffic[];
  /** One message for each ingress node that did not reply. */
  readonly Warnings: readonly string[];
}

/** The traffic of one route, summed over all ingress nodes. */
export interface RouteTraffic {
  readonly ID: string;
  readonly RequestsPerSecond: number;
  readonly Responses4xxPerSecond: number;
  readonly Responses5xxPerSecond: number;
  /** Absent if there were no requests. */
  readonly LatencyMs?: number;
}

/** The response of `GET /skein/v1/services/{id}/access-log`. */
export interface AccessLogResponse {
  /** In the order in which the requests finished. */
  readonly Entries: readonly AccessLogLine[];
  /** One message for each ingress node that did not reply. */
  readonly Warnings: readonly string[];
}

export interface AccessLogLine {
  /** The start of the request, in RFC 3339 format. */
  readonly Time: string;
  readonly NodeID: string;
  readonly Node: string;
  /** The route's name. */
  readonly Route: string;
  readonly Client: string;
  readonly Method: string;
  /** The host and path, without the query string. */
  readonly URL: string;
  /** -1 if the client disconnected before the response. */
  readonly Status: number;
  readonly Bytes: number;
  readonly DurationMs: number;
  /** The task's mesh address, or "" if the proxy responded itself. */
  readonly Backend: string;
  /** The ID of the task that had the `Backend` address. Absent if the task has been removed. */
  readonly TaskID?: string;
  /** That task as `skein service logs` names it, such as "web.1.2jh9akpal3q5@w1", or "". */
  readonly Task: string;
  /** Why the request has failed, or "". */
  readonly Cause: string;
}

/** The maximum value of the `tail` parameter in an access log request. */
export const accessLogTailMax = 5_000;
