import type { ProxyLoader } from "../../features/ingress/controller.ts";

/** A proxy that accepts every state and serves nothing. */
export const noopProxy: ProxyLoader = {
  hasLeftovers: () => false,
  load: async () => ({
    apply: async () => [],
    isHealthy: async () => true,
    listBusyAddresses: async () => new Set(),
    getOutdatedVersion: () => undefined,
    listLoadingRoutes: () => [],
    getStatistics: async () => new Map(),
    getAccessLog: async () => [],
    getTaskTraffic: async () => [],
    listFrozenAddresses: async () => new Set(),
    abortRequests: async () => undefined,
    renewLease: async () => undefined,
    remove: async () => undefined,
  }),
};
