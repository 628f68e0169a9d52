import { writeFileSync } from "node:fs";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";
import { environment, measureSeconds, root } from "../../e2e/harness/cluster.ts";
import { findManagers, skeinCluster, swarmCluster } from "../cluster.ts";
import { quantile } from "../rest-client.ts";
import type { Row } from "../run.ts";

const runs = 31;

/** Compares `service ls` of the built CLI with an empty Node.js script, and with the docker CLI on Swarm. */
export async function compareCli(): Promise<readonly Row[]> {
  const directory = getLabPaths(skeinCluster.lab.name).stateDirectory;
  writeFileSync(`${directory}/empty.cjs`, "");
  const [skeinEnv, swarmEnv] = await Promise.all(
    [skeinCluster, swarmCluster].map(async (cluster) => ({
      ...environment(cluster.socketOf((await findManagers(cluster)).leader)),
      XDG_CACHE_HOME: directory,
    })),
  );
  const rounds: { readonly skein: number; readonly empty: number; readonly docker: number }[] = [];
  while (rounds.length < runs) {
    rounds.push({
      skein: await measureSeconds(() =>
        run([`${root}/dist/skein/bin/skein`, "service", "ls"], { env: { ...skeinEnv } }),
      ),
      empty: await measureSeconds(() => run([process.execPath, `${directory}/empty.cjs`])),
      docker: await measureSeconds(() => run(["docker", "service", "ls"], { env: { ...swarmEnv } })),
    });
  }
  const median = (of: (round: (typeof rounds)[number]) => number): number => quantile(rounds.map(of), 0.5);
  const format = (name: keyof (typeof rounds)[number]): string =>
    `${median((round) => round[name] * 1_000).toFixed(0)} ms`;
  const ratio = median(({ skein, empty }) => skein / empty).toFixed(2);
  const details = `empty Node.js script ${format("empty")}, ratio ${ratio} (target: at most 1.5); docker ${format("docker")}`;
  return [{ what: "skein service ls", result: format("skein"), details }];
}
