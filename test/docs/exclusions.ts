/**
 * An example that the tests in this directory do not run. An exclusion identifies its example by content, so the
 * example can move to another page.
 */
export interface Exclusion {
  readonly matches: RegExp;
  readonly reason: string;
  /** The test file that runs the example instead. */
  readonly coveredBy?: string;
}

/** Exclusions for whole code blocks. To exclude command output or a diagram, tag its block as `text` instead of adding an entry here. */
export const excludedBlocks: readonly Exclusion[] = [
  { matches: /[│┌└►]/, reason: "a diagram or pseudocode" },
  { matches: /^(error: |warning: )/, reason: "command output" },
  {
    matches: /^net\.ipv4\.neigh\./,
    reason: "these sysctls are global, so setting them would affect the test machine",
  },
];

/** Exclusions for single commands. The other commands in the block still run. */
export const excludedCommands: readonly Exclusion[] = [
  { matches: /^dnf |^systemctl enable --now docker$/, reason: "needs a RHEL host" },
  {
    matches:
      /^npm (un)?install --global |^skeind --install-systemd$|^systemctl .* skeind[-.]|^rm \/etc\/systemd\/system\/skeind/,
    reason: "needs a host with systemd",
    coveredBy: "test/real-hosts/rpm-and-npm.long.ts",
  },
  {
    matches: /^skein machine /,
    reason: "needs hosts with sshd and systemd",
    coveredBy: "test/e2e/machines/machine-setup.long.ts",
  },
  {
    matches: /^curl .*\/install\.sh" \| sh/,
    reason: "needs a release site",
    coveredBy: "test/e2e/machines/three-commands.long.ts",
  },
  {
    matches: /^curl .*\bhttps?:\/\/(\w+\.example\.com|10\.99\.0\.\d+)\b/,
    reason: "needs the application, and a domain or address that leads to the cluster",
  },
  { matches: /^export PATH="\$PWD\/bin:/, reason: "needs a clone", coveredBy: "test/docs/getting-started.long.ts" },
  {
    matches: /^skein swarm reconnect --advertise-addr /,
    reason: "needs a host whose address has changed",
    coveredBy: "test/cluster/recovery/new-address.test.ts",
  },
  { matches: /^ethtool /, reason: "changes a hardware network interface, which test hosts do not have" },
  {
    matches: /^(sudo )?npm (start|stop|run (--silent )?lab)\b/,
    reason: "starts or controls the shared lab",
    coveredBy: "test/e2e/install/quick-start.e2e.ts",
  },
  {
    matches: /^docker compose -f deploy\/try\//,
    reason: "builds an image and starts a lab",
    coveredBy: "deploy/try/try-compose.long.ts",
  },
  { matches: /^npm run package\b/, reason: "builds the packages", coveredBy: "test/e2e/install/debian.e2e.ts" },
  { matches: /\b(npm (test|run test:long)|npx vitest)\b/, reason: "runs the test suite itself" },
  {
    matches: /^(sudo )?apt(-get)? install .*\.deb/,
    reason: "needs a host with systemd",
    coveredBy: "test/e2e/install/debian.e2e.ts",
  },
  {
    matches: /^skein context (create|use) /,
    reason: "needs an SSH server and a login",
    coveredBy: "test/cluster/ssh/transport.test.ts",
  },
  {
    matches: /^skein port-forward /,
    reason: "runs until it is interrupted",
    coveredBy: "test/e2e/machines/ssh-access.long.ts",
  },
  {
    matches: /^skein dashboard\b/,
    reason: "needs the built dashboard and a browser",
    coveredBy: "test/e2e/monitoring/dashboard.e2e.ts",
  },
  {
    matches: /^ssh -N -L |^export DOCKER_HOST=unix:\/\/\/tmp\//,
    reason: "forwarding a socket needs an SSH server and a login",
  },
];
