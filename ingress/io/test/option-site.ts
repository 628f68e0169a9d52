import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, RequestListener } from "node:http";
import { connect } from "node:http2";
import { request } from "node:https";
import type { Readable, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { toAssignedRoute } from "../../../model/http/assigned-route.ts";
import type { Rejection } from "../../../model/http/node-status.ts";
import type { RoutesItem } from "../../../model/http/proxy-items.ts";
import { parseRoutes } from "../../../model/http/route.ts";
import { asId } from "../../../model/shared/id.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import { buildProxyState } from "../../assigned-state.ts";
import type { Endpoint } from "../../proxy-state.ts";
import { createCertificate, createProxy } from "./harness.ts";

export const protocols = ["HTTP/1.1", "HTTP/2"] as const;
type Protocol = (typeof protocols)[number];

export interface SiteService {
  /** The keys of the `skein.http.*` labels. The host defaults to "NAME.site.test". */
  readonly keys?: Readonly<Record<string, string>>;
  readonly tasks: readonly Endpoint[];
}

interface SiteRequest {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  /** Sent without a length, unless `headers` has one. */
  readonly body?: Buffer;
  /** Keeps the request open after `body`. */
  readonly isEndless?: true;
}

interface Head {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
}

/** Responds with the request as JSON, after it has read the body. */
export const echo: RequestListener = (incoming, response) => {
  buffer(incoming).then(
    ({ length }) => response.end(JSON.stringify({ url: incoming.url, headers: incoming.headers, length })),
    () => response.destroy(),
  );
};

/** A real proxy whose routes are defined by labels, with an HTTPS client. */
export class OptionSite {
  readonly harness = createProxy();
  readonly #certificate = createCertificate("*.site.test");
  readonly #protocol: Protocol;

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  /** `files` maps IDs such as "config/page" to their content. */
  async deploy(
    services: Readonly<Record<string, SiteService>>,
    files: Readonly<Record<string, string>> = {},
  ): Promise<readonly Rejection[]> {
    const assignments = new Map<string, AssignmentItem>();
    for (const [name, service] of Object.entries(services)) assignments.set(`routes/${name}`, toItem(name, service));
    for (const [id, content] of Object.entries(files))
      assignments.set(`proxyFile/${id}`, { kind: "proxyFile", id, content });
    const { state, rejections } = buildProxyState(assignments, new Set());
    return [...rejections, ...(await this.harness.proxy.apply({ ...state, certificates: [this.#certificate] }))];
  }

  /** `target` is "NAME/PATH". */
  async send(target: string, options: SiteRequest = {}): Promise<Head & { body: Buffer; text: string }> {
    const { stream, ...head } = await this.open(target, options);
    const body = await buffer(stream);
    return { ...head, body, text: body.toString() };
  }

  /** Resolves when the headers of the response have arrived. */
  async open(
    target: string,
    { method = "GET", headers, body, isEndless }: SiteRequest = {},
  ): Promise<Head & { stream: Readable }> {
    const [name, path] = [target.slice(0, target.indexOf("/")), target.slice(target.indexOf("/"))];
    const host = `${name}.site.test`;
    const origin = `https://${this.harness.address}:${this.harness.options.httpsPort}`;
    const tls = { servername: host, ca: this.#certificate.pem };
    const finish = (outgoing: Writable): void => {
      // The proxy may respond and close the connection before the body is sent.
      outgoing.on("error", () => undefined);
      if (body !== undefined) outgoing.write(body);
      if (isEndless === undefined) outgoing.end();
    };
    if (this.#protocol === "HTTP/1.1") {
      const allHeaders = { host, connection: "keep-alive", ...headers };
      const outgoing = request(origin, { ...tls, path, method, headers: allHeaders, agent: false });
      finish(outgoing);
      const [stream] = (await once(outgoing, "response")) as [IncomingMessage];
      return { status: stream.statusCode ?? 0, headers: stream.headers, stream };
    }
    const session = connect(origin, tls).on("error", () => undefined);
    const { host: authority = host, ...rest } = headers ?? {};
    const stream = session.request({ ":method": method, ":path": path, ":authority": authority, ...rest });
    stream.on("close", () => session.destroy());
    finish(stream);
    const [response] = (await once(stream, "response")) as [IncomingHttpHeaders];
    return { status: Number(response[":status"]), headers: response, stream };
  }
}

function toItem(name: string, { keys, tasks }: SiteService): RoutesItem {
  const allKeys = Object.entries({ host: `${name}.site.test`, port: "80", ...keys });
  const routes = parseRoutes(Object.fromEntries(allKeys.map(([key, value]) => [`skein.http.${key}`, value])));
  const backends = tasks.map(({ address, port }) => ({ taskId: asId<"task">(address), address, port }));
  return {
    kind: "routes",
    serviceId: asId(name),
    serviceName: name,
    createdAt: 0,
    version: 1,
    replicas: tasks.length,
    routes: routes.map((route) => ({ ...toAssignedRoute(route), backends })),
    certificates: [],
  };
}
