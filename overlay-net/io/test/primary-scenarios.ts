import { until } from "../../../deploy/tools/until.ts";
import type { AssignmentItem } from "../../../model/task/assignment.ts";
import { allPaths, assertNextLines, balancedPaths, Client, cut, heal } from "./failure-scenarios.ts";
import { type NamespaceCluster, virtualIp } from "./namespace-cluster.ts";

/* A service with a `primary` check, with real packets. The last scenario needs a third node. */

const greetings = { t1: /10\.0\.1\.11$|^fd60::b$/, t2: /10\.0\.1\.12$|^fd60::c$/ } as const;

export const primaryScenarios: Readonly<Record<string, (cluster: NamespaceCluster) => Promise<void>>> = {
  "resets only the balanced connections of a former primary, at both ends": async (cluster) => {
    await electTask2(cluster);
    const clients = allPaths.map((path) => new Client(cluster.at[path[0]], path));
    await assertNextLines(clients, greetings.t2);
    const [balanced, direct] = [clients.slice(0, -3), clients.slice(-3)];
    const before = await countConnections(cluster);
    await cluster.assign(withPrimary("none"));
    await assertNextLines(balanced, /reset by peer/);
    for (const client of direct) client.send("still open");
    await assertNextLines(direct, /^still open$/);
    await until(
      { what: "the server to close the connections through the virtual IPs", timeoutMs: 30_000, everyMs: 100 },
      async () => (await countConnections(cluster)) <= before - 2,
    );
    await assertNextLines(connectBalanced(cluster), /Connection refused/);
    await cluster.assign(withPrimary("t1"));
    await assertNextLines(connectBalanced(cluster), greetings.t1);
  },

  "follows a failover of the application without a leader": async (cluster) => {
    await cluster.assign(withPrimary("t1"));
    const clients = connectBalanced(cluster);
    await assertNextLines(clients, greetings.t1);
    await cluster.assign(withPrimary("t1", "t2"));
    await assertNextLines(clients, /reset by peer/);
    await waitForPrimary(cluster, "t2");
    await assertNextLines(connectBalanced(cluster), greetings.t2);
  },

  "leaves a primary whose node has failed, without a leader": async (cluster) => {
    await electTask2(cluster);
    const clients = connectBalanced(cluster);
    await assertNextLines(clients, greetings.t2);
    await cut(cluster);
    await cluster.assign(withPrimary("t2", "t1"), [1, 3]);
    await assertNextLines(clients, /reset by peer/);
    await assertNextLines(connectBalanced(cluster), greetings.t1);
  },

  "reaches the primary through a third node while one link is cut": async (cluster) => {
    await electTask2(cluster);
    const connect = (): readonly Client[] =>
      [virtualIp, "fd60::64", "10.0.1.12"].map((host) => new Client(cluster.at.task1, ["task1", host, 80]));
    const clients = connect();
    await assertNextLines(clients, greetings.t2);
    await cluster.at.router.sh(`nft 'table ip fault { chain c { type filter hook forward priority 0;
      iifname to1 oifname to2 drop; iifname to2 oifname to1 drop; }; }'`);
    for (const client of clients) client.send("detour");
    await assertNextLines(clients, /^detour$/);
    await assertNextLines(connect(), greetings.t2);
    await heal(cluster);
    await cluster.at.router.sh(`nft 'table ip fault { chain c { type filter hook forward priority 0;
      iifname to3 drop; oifname to3 drop; }; }'`);
    for (const client of clients) client.send("direct");
    await assertNextLines(clients, /^direct$/);
  },
};

/** The leader has selected `assigned`, and the task `passing` passes the check on its node. */
function withPrimary(assigned: string, passing = assigned): (item: AssignmentItem) => AssignmentItem {
  const isAssigned = ({ taskId }: { readonly taskId: string }): boolean => taskId === assigned;
  return (item) => {
    if (item.kind === "task") return item.id === passing ? { ...item, isPrimary: true } : item;
    if (item.kind === "service") {
      const starting = item.backends.filter((task) => !isAssigned(task));
      return { ...item, hasPrimary: true, backends: item.backends.filter(isAssigned), starting };
    }
    if (item.kind !== "port" || item.publishedPort !== 8_080) return item;
    const secondaries = item.backends.filter((task) => !isAssigned(task));
    return { ...item, backends: item.backends.filter(isAssigned), secondaries };
  };
}

/** Task 2 first wins without the leader, which proves that node 1 has received its node's report. */
async function electTask2(cluster: NamespaceCluster): Promise<void> {
  await cluster.assign(withPrimary("none", "t2"));
  await waitForPrimary(cluster, "t2");
  await cluster.assign(withPrimary("t2"));
}

function connectBalanced({ at }: NamespaceCluster): readonly Client[] {
  return balancedPaths.map((path) => new Client(at[path[0]], path));
}

async function waitForPrimary({ at }: NamespaceCluster, primary: keyof typeof greetings): Promise<void> {
  await until({ what: `${primary} to get the traffic`, timeoutMs: 60_000, everyMs: 300 }, async () => {
    const lines = balancedPaths.map(([from, host, port]) =>
      at[from].sh(`timeout 3 bash --norc -c 'head -1 </dev/tcp/${host}/${port}' 2>/dev/null || :`),
    );
    return (await Promise.all(lines)).every((line) => greetings[primary].test(line.trim()));
  });
}

/** Counts the established connections of task 2. */
async function countConnections({ at }: NamespaceCluster): Promise<number> {
  return (await at.task2.sh("ss -Htn state established")).split("\n").length;
}
