import { asArray, asObject } from "../../../base/json.ts";
import { attachmentLabel, managedLabel } from "../../../model/labels/attachment.ts";
import type { Document } from "../engine/container-endpoints.ts";
import { parseLabel, portsLabel } from "./port-bindings.ts";

/** The label with the entries that Skein has put in front of a standalone container's `Dns` and `DnsOptions`, as JSON. */
export const addedDnsLabel = "skein.added-dns";

const addedLabels: readonly string[] = [managedLabel, attachmentLabel, portsLabel, addedDnsLabel];

/**
 * Removes Skein's resolver and labels from the inspect response of a standalone container. Tools such as Ansible compare
 * these fields with their request, and recreate the container if they differ.
 */
export function withRequestedConfig(container: Document): Document {
  const [config, host] = [asObject(container["Config"]), asObject(container["HostConfig"])];
  const labels = asObject(config["Labels"]);
  if (labels[managedLabel] !== "" || !(attachmentLabel in labels)) return container;
  const added = parseLabel(labels[addedDnsLabel]) ?? {};
  const restore = (field: string): Document => {
    const [prefix, actual] = [asArray(added[field]), asArray(host[field])];
    // A container can inherit the label from an image that `docker commit` has created.
    const hasPrefix = prefix.length > 0 && prefix.every((entry, index) => entry === actual[index]);
    return hasPrefix ? { [field]: actual.slice(prefix.length) } : {};
  };
  const Labels = Object.fromEntries(Object.entries(labels).filter(([name]) => !addedLabels.includes(name)));
  return {
    ...container,
    Config: { ...config, Labels },
    HostConfig: { ...host, ...restore("Dns"), ...restore("DnsOptions") },
  };
}
