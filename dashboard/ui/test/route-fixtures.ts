import { sample } from "../../../manager/api/test/fake-manager.ts";
import { proxyStatusQuery } from "../../../model/parse/node-queries.ts";
import { asId } from "../../../model/shared/id.ts";
import { type MemoryCluster, put } from "./memory-cluster.ts";

const dayMs = 86_400_000;

/** Adds an ingress node and routes in several states. */
export function addRoutes(cluster: MemoryCluster): void {
  const { manager } = cluster.endpoint;
  const node = sample.node("n1", "w1");
  const routes = {
    web: {
      host: "shop.example.com,*.preview.example.com",
      "rate-limit": "100/10s",
      "response-headers": "Strict-Transport-Security: max-age=31536000; includeSubDomains\nX-Note: <img src=x>",
    },
    api: { host: "a-rather-long-host-name.eu-central.example.com", path: "/v1/orders" },
    blog: { host: "blog.example.com", tls: "off", maintenance: "true" },
  };
  const services = Object.entries(routes).map(([name, keys]) => {
    const labels = Object.entries({ ...keys, port: "80" }).map(([key, value]) => [`skein.http.${key}`, value] as const);
    const spec = sample.spec(`shop_${name}`, {
      Labels: Object.fromEntries(labels),
      Mode: { Replicated: { Replicas: 1 } },
    });
    return sample.service(name, spec);
  });
  const certificate = (host: string) => ({ id: `acme/${host}`, meta: node.meta, host, issuer: "acme" }) as const;
  const issued = { chain: "", key: "", notBefore: sample.at - dayMs, notAfter: sample.at + 89 * dayMs };
  const message = "the A record points to 203.0.113.9, which is not a node of this cluster: correct the record";
  const failure = { code: "wrong-a-record", message, at: sample.at, retryAt: sample.at + 60_000 } as const;
  cluster.write([
    put("node", {
      ...node,
      ...(node.description && { description: { ...node.description, proxy: {} } }),
    }),
    ...services.flatMap((service) => [
      put("service", service),
      put("task", sample.task(`${service.id}1`, service, { nodeId: asId("n1") })),
    ]),
    ...routes.web.host.split(",").map((host) => put("certificate", { ...certificate(host), issued })),
    put("certificate", { ...certificate(routes.api.host), failure }),
  ]);
  let elapsedSeconds = 0;
  // Advance the clock on each call, so that the leader always takes a new sample.
  manager.now = () => {
    elapsedSeconds += 2;
    return sample.at + 1_000 * elapsedSeconds;
  };
  const sendQuery = async (topic: string): Promise<unknown> => {
    if (topic !== proxyStatusQuery.topic) return [200, 404, 503].map(createEntry);
    const seconds = elapsedSeconds;
    return { routes: { "web/": { requests: 40 * seconds, responses4xx: 0, responses5xx: seconds, latencyMs: 12 } } };
  };
  manager.queryClients.set("n1", { supports: () => true, sendQuery });
}

function createEntry(status: number): object {
  const url = `shop.example.com/orders/${status}/<img src=x>`;
  return {
    routeId: "web/",
    time: sample.at,
    client: "2001:db8::7",
    status,
    bytes: 5_120,
    durationMs: 9,
    method: "GET",
    url,
  };
}
