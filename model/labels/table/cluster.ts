import { parseSize } from "../../../base/size.ts";
import { findClusterNameError } from "../../cluster/name.ts";
import { maxPublicAddresses, parsePublicAddresses } from "../../http/public-address.ts";
import { percentage } from "./service-values.ts";
import { anyText, flag, integer, type LabelTable, oneOf, type ValueType } from "./value-types.ts";

/* Declares the labels of nodes, of the swarm, and of secrets and configs. */

const clusterName: ValueType<string> = {
  expected: "a name",
  parse: (text, fail) => {
    const problem = findClusterNameError(text);
    return problem === undefined ? text : fail(problem);
  },
};

export const nodeLabels = {
  "skein.drain": {
    type: oneOf("now"),
    description: "Forces a drain that is waiting: Skein stops all tasks on the drained node, whatever their settings",
  },
  "skein.voter": {
    type: flag,
    default: "true",
    description:
      "In a cluster with two managers, `false` takes away this manager's vote. With any other number of managers, all managers vote",
  },
  "skein.image-limit": {
    type: percentage("85%", /^([1-9]\d?|100)%$/),
    default: "85%",
    description:
      "When the disk is fuller than this, or a pull runs out of space, the node removes unused images that it had pulled for tasks. `100%` turns this cleanup off",
  },
  "skein.ingress": {
    type: flag,
    defaultNote: "every node runs the proxy",
    description: "If any node has the value `true`, only such nodes run the HTTP proxy. `false` excludes a single node",
  },
  "skein.public-address": {
    type: {
      expected: `a list of up to ${maxPublicAddresses} routable IP addresses, such as 203.0.113.11,2001:db8::11`,
      parse: parsePublicAddresses,
    },
    defaultNote: "the advertised address, if public",
    description: "The addresses that Skein publishes in DNS records",
  },
  "skein.ssh": {
    type: anyText("[USER@]HOST[:PORT]"),
    description: "The node's SSH address for `skein machine`",
  },
} as const satisfies LabelTable;

export const swarmLabels = {
  "skein.encrypt": {
    type: flag,
    defaultNote: "`true` if nodes meet over public addresses",
    description: "`true` encrypts the routing mesh and all overlay networks",
  },
  "skein.encryption-generation": {
    type: integer(0, 999_999_999),
    default: "0",
    description: "Nodes rotate their encryption keys when this counter changes",
  },
  "skein.encryption-port": {
    type: integer(1_024, 65_535, "a port"),
    defaultNote: "data path port + 1",
    description: "UDP port for WireGuard",
  },
  "skein.image-cache": {
    type: flag,
    default: "true",
    description: "`false` turns off the cache for images from a registry",
  },
  "skein.log-archive-size": {
    type: { expected: "a size such as 512m, or 0 to keep no logs", parse: parseSize },
    default: "512m",
    description: "Disk space on each node for the logs of removed tasks",
  },
  "skein.name": {
    type: clusterName,
    description: "The cluster's name in the dashboard",
  },
} as const satisfies LabelTable;

export const secretLabels = {
  "skein.stack": {
    type: anyText("a stack name such as shop, or shop--* for its previews"),
    description:
      "Shares the secret or config with the stack's restricted users. `stack rm` does not remove a shared secret or config",
  },
} as const satisfies LabelTable;
