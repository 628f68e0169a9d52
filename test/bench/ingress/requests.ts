import { appendFileSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { findOrInstallTraefik } from "../../../deploy/setup/conda-programs.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { parseRoutes } from "../../../model/http/route.ts";
import { engine, lab, removeAllServices, waitForContainers } from "../../e2e/harness/cluster.ts";
import { findProxyProcesses } from "../../e2e/ingress/processes.ts";
import { cpuSeconds } from "../process-cost.ts";
import { quantile, RestClient } from "../rest-client.ts";
import type { Benchmark, Row } from "../run.ts";
import { createSiteSpec, getHaproxyVersion, installHaproxy3, measureChange } from "./site.ts";
import { renderConfig } from "./standalone-config.ts";

const node = "w1";
const host = "bench.test";
const optionsHost = "options.test";
const headers = { "Strict-Transport-Security": "max-age=31536000", "X-Content-Type-Options": "nosniff" };
/** The limit is never reached, so that every request is counted and served. */
const requestsPerSecond = 1_000_000;
/** Traefik compresses only bodies of at least this size. */
const pageBytes = 1_024;
/** The speed of a shared host varies over time, so many short runs give a fairer comparison than a few long runs. */
const turnsPerRound = 5;
const requestsPerRun = 10_000;
const defaults =
  "global\n maxconn 1000\ndefaults\n mode http\n timeout connect 5s\n timeout client 1m\n timeout server 1m\n";

interface Proxy {
  readonly name: string;
  readonly port: number;
  readonly pids: readonly number[];
  /** Whether the proxy also serves `optionsHost`. */
  readonly hasOptions?: true;
  /** The proxies that this proxy is compared with. */
  readonly references?: readonly Proxy[];
}

interface Workload {
  readonly method: "GET" | "POST";
  readonly protocol: "HTTP/1.1" | "HTTP/2";
  /** Whether the route has headers, compression and a rate limit. */
  readonly hasOptions?: true;
}

const workloads: readonly Workload[] = [
  { method: "GET", protocol: "HTTP/1.1" },
  { method: "POST", protocol: "HTTP/1.1" },
  { method: "GET", protocol: "HTTP/2" },
  { method: "POST", protocol: "HTTP/2" },
  { method: "GET", protocol: "HTTP/2", hasOptions: true },
];

/**
 * Compares the requests per CPU second of several proxies. All proxies run on the same node and forward to the same
 * task. Each of the `commits` adds the proxy of that version of Skein.
 */
export function requestsPerCpuSecond(rounds: number, commits: readonly string[]): Benchmark {
  return async (reportProgress) => {
    const traefik = await findOrInstallTraefik();
    const started: number[] = [];
    try {
      const proxies = await startProxies(traefik, commits, started);
      const rows: Row[] = [];
      for (const workload of workloads) {
        const title = `${workload.method} over ${workload.protocol}${workload.hasOptions ? " with options" : ""}`;
        reportProgress(title);
        const selected = proxies.filter(({ hasOptions }) => hasOptions || !workload.hasOptions);
        rows.push(...(await compare(title, selected, workload, rounds * turnsPerRound)));
      }
      return rows;
    } finally {
      for (const pid of started) process.kill(pid, "SIGKILL");
      await removeAllServices();
    }
  };
}

async function compare(
  title: string,
  proxies: readonly Proxy[],
  workload: Workload,
  turns: number,
): Promise<readonly Row[]> {
  for (const proxy of proxies) await warmUp(proxy, workload);
  const rates = new Map(proxies.map((proxy): [Proxy, number[]] => [proxy, []]));
  for (let turn = 0; turn < turns; turn += 1)
    for (const proxy of turn % 2 === 0 ? proxies : proxies.toReversed())
      rates.get(proxy)?.push(await measure(proxy, workload));
  return [...rates].map(([{ name, references = [] }, own]) => {
    const comparisons = references.flatMap((reference) => {
      const ratios = rates.get(reference)?.map((rate, turn) => (own[turn] ?? Number.NaN) / rate);
      if (ratios === undefined) return [];
      const [low, median, high] = [0.25, 0.5, 0.75].map((part) => quantile(ratios, part).toFixed(2));
      return [`${median} × ${reference.name} (quartiles ${low}, ${high})`];
    });
    return {
      what: `requests per CPU second, ${title}: ${name}`,
      result: quantile(own, 0.5).toFixed(0),
      details: comparisons.join("; "),
    };
  });
}

/** Starts the proxies, and appends the PID of each new process to `started`. */
async function startProxies(traefik: string, commits: readonly string[], started: number[]): Promise<readonly Proxy[]> {
  const { address, runDirectory, stateDirectory } = lab.host(node);
  const start = async (file: string, content: string, command: readonly string[]): Promise<number> => {
    const path = `${stateDirectory}/${file}`;
    writeFileSync(path, content);
    await run(lab.wrapCommand(node, ["sh", "-c", '"$@" </dev/null >/dev/null 2>&1 &', "sh", ...command, path]));
    const { pid } = await until({ what: file, timeoutMs: 10_000 }, async () =>
      readProcesses().find(({ argv }) => argv.at(-1) === path),
    );
    started.push(pid);
    return pid;
  };
  const spec = createSiteSpec("bench", [host, optionsHost], ["sleep", "100000"]);
  const TaskTemplate = { ...spec.TaskTemplate, Placement: { Constraints: [`node.hostname==${node}`] } };
  const Labels = {
    ...spec.Labels,
    "skein.http.r1.response-headers": Object.entries(headers)
      .map((header) => header.join(": "))
      .join("\n"),
    "skein.http.r1.compress": "true",
    "skein.http.r1.rate-limit": `${requestsPerSecond}/s`,
  };
  const api = new RestClient(lab.host("m1").skeinSocket, 1);
  await api.requestOk("POST", "/services/create", { ...spec, Labels, TaskTemplate }).finally(() => api.close());
  const [task] = await waitForContainers("bench", 1);
  const taskPid = await engine(node, "inspect", "--format", "{{.State.Pid}}", task?.id ?? "");
  // The test images have no fast web server. As the backend, run the host's HAProxy in the task's network namespace.
  const backend = `frontend task\n bind :3000\n option http-buffer-request\n http-request return content-type text/html string ${"x".repeat(pageBytes)}\n`;
  await measureChange(host, 200, () =>
    start("task.cfg", defaults + backend, ["nsenter", "--net", `--target=${taskPid}`, "haproxy", "-f"]),
  );
  appendFileSync(`${lab.host("client").runDirectory}/hosts`, `${address} ${host} ${optionsHost}\n`);

  const config = `${runDirectory}/ingress/config`;
  const [, endpoint] = /^ {2}server \w+ (\S+:3000) /m.exec(readFileSync(`${config}/haproxy.cfg`, "utf8")) ?? [];
  const pems = globSync(`${config}/*.pem`);
  const [pem = ""] = pems;
  const middlewares = {
    limit: { rateLimit: { average: requestsPerSecond, burst: requestsPerSecond } },
    headers: { headers: { customResponseHeaders: headers } },
    compress: { compress: {} },
  };
  const routes = {
    http: {
      routers: {
        site: { rule: `Host(\`${host}\`)`, service: "site", tls: {} },
        options: { rule: `Host(\`${optionsHost}\`)`, service: "site", tls: {}, middlewares: Object.keys(middlewares) },
      },
      middlewares,
      services: { site: { loadBalancer: { servers: [{ url: `http://${endpoint}` }] } } },
    },
    tls: { certificates: pems.map((file) => ({ certFile: file, keyFile: file })) },
  };
  writeFileSync(`${stateDirectory}/routes.yml`, JSON.stringify(routes));
  const settings = {
    global: { checkNewVersion: false, sendAnonymousUsage: false },
    entryPoints: { https: { address: ":9443" } },
    providers: { file: { filename: `${stateDirectory}/routes.yml` } },
  };
  const { agent } = findHostProcesses(readProcesses(), lab.host(node));
  if (agent === undefined) throw new Error(`skeind is not running on ${node}`);
  const skeinPids = [agent, ...findProxyProcesses(node)].map(({ pid }) => pid);
  const traefikPid = await start("traefik.yml", JSON.stringify(settings), [traefik, "--configFile"]);
  const traefikProxy: Proxy = { name: "Traefik", port: 9_443, pids: [traefikPid], hasOptions: true };
  const startHaproxy = async (
    name: string,
    binary: string,
    render: (port: number) => string | Promise<string>,
  ): Promise<Proxy> => {
    const port = 10_443 + 2 * started.length;
    const pids = [await start(`${port}.cfg`, await render(port), [binary, "-f"])];
    return { name: `${name} HAProxy ${await getHaproxyVersion(binary)}`, port, pids };
  };
  const renderBare = (port: number): string =>
    `${defaults}listen site\n bind :${port} ssl crt ${pem} alpn h2,http/1.1\n server task ${endpoint}\n`;
  const site = { routes: parseRoutes(Labels), pem: readFileSync(pem, "utf8"), endpoint: endpoint ?? "" };
  const renderSkein = (port: number, commit?: string): Promise<string> =>
    renderConfig(`${stateDirectory}/${port}`, { ...site, port }, commit);
  const references = [traefikProxy, await startHaproxy("bare", "haproxy", renderBare)];
  for (const commit of commits)
    references.push(await startHaproxy(`Skein at ${commit} with`, "haproxy", (port) => renderSkein(port, commit)));
  const haproxy3 = await installHaproxy3();
  const bare3 = await startHaproxy("bare", haproxy3, renderBare);
  return [
    {
      name: `Skein with HAProxy ${await getHaproxyVersion("haproxy")}`,
      port: 443,
      pids: skeinPids,
      hasOptions: true,
      references,
    },
    ...references,
    // This proxy runs without skeind, which handles no requests.
    {
      ...(await startHaproxy("Skein with", haproxy3, renderSkein)),
      hasOptions: true,
      references: [traefikProxy, bare3],
    },
    bare3,
  ];
}

/** Returns arguments for both curl and h2load. */
function getRequestArguments({ port }: Proxy, { hasOptions }: Workload): readonly string[] {
  return hasOptions ? ["-H", "Accept-Encoding: gzip", `https://${optionsHost}:${port}/`] : [`https://${host}:${port}/`];
}

async function warmUp(proxy: Proxy, workload: Workload): Promise<void> {
  const request = ["curl", "--silent", "--fail", "--insecure", "--include", ...getRequestArguments(proxy, workload)];
  const { stdout } = await until({ what: proxy.name, timeoutMs: 60_000 }, async () => {
    const result = await lab.exec("client", request);
    return result.code === 0 ? result : undefined;
  });
  const appliesOptions = /^content-encoding: gzip/im.test(stdout) && /^strict-transport-security:/im.test(stdout);
  if (appliesOptions !== (workload.hasOptions === true))
    throw new Error(`wrong response from ${proxy.name}: ${stdout}`);
  await measure(proxy, workload, 1_000);
}

/** Keeps 32 requests open, on 32 HTTP/1.1 connections or on 8 HTTP/2 connections. Returns the requests per CPU second. */
async function measure(proxy: Proxy, workload: Workload, requests = requestsPerRun): Promise<number> {
  const bodyFile = `${lab.host("client").runDirectory}/body`;
  writeFileSync(bodyFile, "x".repeat(pageBytes));
  const isHttp2 = workload.protocol === "HTTP/2";
  const command = [
    "h2load",
    `--requests=${requests}`,
    ...(isHttp2 ? ["--clients=8", "--max-concurrent-streams=4"] : ["--clients=32", "--h1"]),
    ...(workload.method === "POST" ? [`--data=${bodyFile}`] : []),
    ...getRequestArguments(proxy, workload),
  ];
  const readCpu = (): number => proxy.pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = readCpu();
  const { stdout } = await run(lab.wrapCommand("client", command));
  if (!stdout.includes(` ${requests} succeeded`) || stdout.includes("Application protocol: h2") !== isHttp2)
    throw new Error(`requests through ${proxy.name} failed: ${stdout}`);
  return requests / (readCpu() - before);
}
