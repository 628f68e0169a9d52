import { type ReleaseCluster, waitFor } from "./cluster.ts";

/** Starts a fault on a host, and returns a function that ends it. */
export type Fault = (cluster: ReleaseCluster, host: string) => Promise<() => Promise<unknown>>;

/** Returns a fault that lasts until the other managers have noticed it. */
function createOutage(
  start: (cluster: ReleaseCluster, host: string) => Promise<unknown>,
  end: (cluster: ReleaseCluster, host: string) => Promise<unknown>,
): Fault {
  return async (cluster, host) => {
    await start(cluster, host);
    const observer = host === "m1" ? "m2" : "m1";
    await waitFor(`${host} to be down`, async () => {
      const { stdout } = await cluster.try(observer, "timeout 10 skein node ls --format '{{.Hostname}} {{.Status}}'");
      return stdout.includes(`${host} Down`);
    });
    return () => end(cluster, host);
  };
}

function createShellOutage(start: string, end: string): Fault {
  return createOutage(
    (cluster, host) => cluster.sh(host, start),
    (cluster, host) => cluster.sh(host, end),
  );
}

/** Returns a fault that systemd repairs. */
function createCrash(unit: string): Fault {
  return async (cluster, host) => {
    const readPid = (): Promise<string> => cluster.sh(host, `systemctl show --property MainPID --value ${unit}`);
    const pid = await readPid();
    await cluster.sh(host, `kill -KILL ${pid}`);
    return () => waitFor(`${unit} to restart on ${host}`, async () => !["0", pid].includes(await readPid()));
  };
}

const partitionRules = `table inet partition {
  chain in { type filter hook prerouting priority -500; iifname "eth0" drop; }
  chain out { type filter hook postrouting priority 500; oifname "eth0" drop; }
}`;

/** Faults that `skeind` survives, so that a leak keeps growing. */
export const mildFaults: Readonly<Record<string, Fault>> = {
  partition: createShellOutage(`echo '${partitionRules}' | nft -f -`, "nft delete table inet partition"),
  freeze: createShellOutage(
    "systemctl kill --kill-whom main --signal STOP skeind",
    "systemctl kill --kill-whom main --signal CONT skeind",
  ),
};

export const faults: Readonly<Record<string, Fault>> = {
  ...mildFaults,
  "skeind crash": createCrash("skeind"),
  "engine crash": createCrash("docker"),
  "power cut": createOutage(
    (cluster, host) => cluster.powerOff(host),
    (cluster, host) => cluster.powerOn(host),
  ),
};
