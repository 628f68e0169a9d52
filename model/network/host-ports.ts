import type { Labels } from "../cluster/meta.ts";
import { parsePublishOn } from "../labels/load-balancing.ts";
import { takePortsLabel } from "../labels/service.ts";
import type { PortConfig } from "../service/spec.ts";

/**
 * Returns the host-mode ports on which no other process of the node may listen, as `80/tcp`. A port that is published
 * only on some addresses has the form `80/tcp@10.0.0.0/8`.
 */
export function listExclusivePorts(ports: readonly PortConfig[], labels: Labels): readonly string[] {
  if (labels[takePortsLabel] === "true") return [];
  const suffixes = parsePublishOn(labels)?.map((subnet) => `@${subnet}`) ?? [""];
  return ports
    .filter(({ PublishMode, PublishedPort = 0 }) => PublishMode === "host" && PublishedPort > 0)
    .flatMap(({ PublishedPort, Protocol = "tcp" }) =>
      suffixes.map((suffix) => `${PublishedPort}/${Protocol}${suffix}`),
    );
}

export function parseExclusivePort(text: string): { readonly port: string; readonly subnet: string | undefined } {
  const [port = "", subnet] = text.split("@");
  return { port, subnet };
}

export function describeUsedPort(text: string, hostname: string): string {
  const fix = `stop the process or container that listens on it, or set the service label ${takePortsLabel}=true`;
  return `port ${parseExclusivePort(text).port} is in use on ${hostname}: ${fix}`;
}
