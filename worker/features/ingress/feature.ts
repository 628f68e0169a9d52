import { isProxyItem } from "../../../model/http/proxy-items.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import { ProxyController, type ProxyLoader } from "./controller.ts";

export interface IngressOptions {
  /** Loads the ingress proxy. If this option is omitted, the node does not announce support for HTTP routes. */
  readonly proxy?: ProxyLoader | undefined;
}

export function createIngressFeature(host: FeatureHost, { proxy: loader }: IngressOptions): WorkerFeature {
  if (loader === undefined) return {};
  const { dataplane, log, signal } = host;
  const controller = new ProxyController({
    loader,
    log,
    signal,
    isRoutingCurrent: () => host.isRoutingCurrent(),
    onHealth: (proxy) => host.updateDescription({ proxy }),
  });
  dataplane.onUnresponsiveBackends?.((addresses, isInMinority) => controller.setUnresponsive(addresses, isInMinority));
  return {
    topics: controller.topics,
    restore: (assignments) => controller.restore(assignments),
    describe: (description) => controller.describe(description),
    update({ assignments, changes, isFirst }) {
      // The proxy's health check depends on the node's own item.
      if (isFirst || changes.some((item) => isProxyItem(item) || item.kind === "self")) controller.update(assignments);
    },
    stop: () => controller.stop(),
    beforeLeave: () => controller.remove(),
  };
}
