/*
 * Lists the end-to-end test files, grouped by suite. Add each new file to one of these lists, because suites.ts fails
 * if a file belongs to no suite.
 */

/**
 * These files prove the main job on the cluster that `npm start` creates: a stack deploy, the loss of a worker and of
 * the leader, HTTPS and a rolling update. The quick start test comes first, because it needs the cluster in its initial
 * state.
 */
export const mainFiles = toPaths(["install/quick-start", "services/stack", "recovery/node-failures", "ingress/https"]);

/** These files run on a cluster that starts without the demo stack. */
export const clusterFiles = toPaths([
  "services/lifecycle",
  "security/invalid-requests",
  "recovery/partitions",
  "recovery/quorum-loss",
  "install/old-state-format",
]);

/** These files run on a second cluster of that kind. */
export const featureFiles = toPaths([
  "networking/zero-downtime",
  "services/redeploy",
  "images/build",
  "security/roles",
  "networking/dns-records",
  "services/volumes",
  "services/volume-move",
]);

/**
 * Slow test files that run on a shared cluster. They mostly wait for timers and cover code that rarely changes, so only
 * `test:long` runs them.
 */
export const operationsFiles = toPaths([
  "services/registry",
  "install/package",
  "services/autoscaling",
  "monitoring/resource-usage",
  "networking/broken-mesh",
  "monitoring/follow-logs",
  "services/checks",
  "security/audit",
  "security/remote-api",
  "networking/connect",
]);

/** Variations of features whose main path the other files or the unit tests cover. `test:long` runs them. */
export const variationFiles = toPaths([
  "services/orchestration",
  "networking/dual-stack",
  "networking/standby-dns",
  "networking/dns-truncation",
  "networking/local-networks",
  "monitoring/dashboard",
  "security/read-only-socket",
  "networking/container-addresses",
  "security/autolock",
  "security/ca-rotation",
  "networking/encryption",
  "networking/standalone-containers",
]);

/** Files that start their own lab. */
export const ownLabFiles = toPaths(["recovery/backup"]);

/** Slow files that start their own lab or systemd host. `test:long` runs them. */
export const slowOwnLabFiles = toPaths([
  "install/debian",
  "recovery/clock-skew",
  "networking/nat",
  "monitoring/doctor",
]);

/** These files install the Debian package. The package must be built before the suites start. */
export const packageFiles = toPaths(["install/package", "install/debian"]);

/** All files that use a shared cluster, in the order in which they run within a suite. */
export const sharedLabFiles: readonly string[] = [
  ...mainFiles,
  ...clusterFiles,
  ...operationsFiles,
  ...featureFiles,
  ...variationFiles,
];

function toPaths(names: readonly string[]): readonly string[] {
  return names.map((name) => `test/e2e/${name}.e2e.ts`);
}
