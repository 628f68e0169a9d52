import { setTimeout as sleep } from "node:timers/promises";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { environment, measureSeconds, root } from "../e2e/harness/cluster.ts";
import { findManagers, skeinCluster } from "./cluster.ts";
import { getImageId } from "./deployment.ts";
import { findPid } from "./overhead/resources.ts";
import { cpuSeconds, residentMb } from "./process-cost.ts";
import type { Row } from "./run.ts";

const previewCount = 20;
/** Only these previews are deployed one after another and timed, which keeps the benchmark short. */
const timedCount = 5;
const [settleSeconds, idleSeconds] = [15, 30];

/** Measures the time to a preview's first response, and the cost of idle previews on the managers. */
export async function measurePreviews(): Promise<readonly Row[]> {
  const { leader, follower } = await findManagers(skeinCluster);
  const file = formatComposeFile(await getImageId(skeinCluster));
  const skein = (args: readonly string[], input = ""): Promise<unknown> =>
    run([`${root}/dist/skein/bin/skein`, ...args], { env: environment(skeinCluster.socketOf(leader)), input });
  const deploy = (name: string, ...flags: readonly string[]): Promise<number> =>
    measureSeconds(async () => {
      await skein(["stack", "deploy", "--detach", "--resolve-image=never", "-c", "-", ...flags, "shop"], file);
      const curl = [
        "curl",
        "-fsS",
        "--noproxy",
        "*",
        "-m",
        "2",
        "-H",
        `Host: ${name}.preview.shop.test`,
        `http://${leader.address}/hostname`,
      ];
      await until({ what: `a response from ${name}`, timeoutMs: 120_000, everyMs: 50 }, () =>
        run(skeinCluster.lab.wrapCommand("client", curl)).then(
          () => true,
          () => false,
        ),
      );
    });
  const pids = [leader, follower].map((host) => findPid(host, "agent"));
  await deploy("www");
  const before = await measureIdle(pids);
  const names = Array.from({ length: previewCount }, (_, index) => `pr${index + 1}`);
  const seconds: number[] = [];
  const deployPreview = (name: string): Promise<number> => deploy(name, "--preview", name);
  for (const name of names.slice(0, timedCount)) seconds.push(await deployPreview(name));
  for (let start = timedCount; start < previewCount; start += timedCount)
    await Promise.all(names.slice(start, start + timedCount).map(deployPreview));
  const after = await measureIdle(pids);
  const removal = await measureSeconds(() => skein(["stack", "rm", "--detach=false", `shop--${names[0]}`]));
  await skein(["stack", "rm", "--yes", "--detach=false", "shop", ...names.slice(1).map((name) => `shop--${name}`)]);
  const sorted = seconds.toSorted((left, right) => left - right).map((each) => each.toFixed(1));
  return [
    {
      what: "deploy of a preview to its first response",
      result: `${sorted[Math.floor(timedCount / 2)]} s`,
      details: `median of ${timedCount}, from ${sorted[0]} to ${sorted.at(-1)} s`,
    },
    { what: "removal of a preview with its volume", result: `${removal.toFixed(1)} s`, details: "" },
    ...["leader", "follower"].map((role, index) => ({
      what: `idle ${role} with ${previewCount} previews`,
      result: after[index] ?? "",
      details: `without previews: ${before[index]}`,
    })),
  ];
}

async function measureIdle(pids: readonly number[]): Promise<readonly string[]> {
  await sleep(settleSeconds * 1_000);
  const started = pids.map(cpuSeconds);
  await sleep(idleSeconds * 1_000);
  return pids.map((pid, index) => {
    const percent = ((cpuSeconds(pid) - (started[index] ?? 0)) / idleSeconds) * 100;
    return `${residentMb(pid).toFixed(0)} MB, ${percent.toFixed(2)} % of one core`;
  });
}

/** A web server with a route, which starts after a service with a volume. The tasks run on the workers. */
function formatComposeFile(image: string): string {
  const common = { image, stop_signal: "SIGKILL", deploy: { placement: { constraints: ["node.role==worker"] } } };
  const http = { host: `\${SKEIN_PREVIEW:-www}.preview.shop.test`, port: 80, tls: "off" };
  const services = {
    db: { ...common, command: ["sleep", "100000"], volumes: ["data:/data"] },
    web: { ...common, command: ["httpd", "-f", "-h", "/etc"], depends_on: ["db"], "x-skein": { http } },
  };
  return JSON.stringify({ services, volumes: { data: {} } });
}
