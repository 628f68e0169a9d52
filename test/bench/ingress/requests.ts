import { appendFileSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import { findOrInstallTraefik } from "../../../deploy/setup/conda-programs.ts";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { engine, lab, removeAllServices, waitForContainers } from "../../e2e/harness/cluster.ts";
import { findProxyProcesses } from "../../e2e/ingress/processes.ts";
import { cpuSeconds } from "../process-cost.ts";
import { quantile, RestClient } from "../rest-client.ts";
import type { Benchmark } from "../run.ts";
import { renderEarlierConfig } from "./earlier-config.ts";
import { createSiteSpec, measureChange } from "./site.ts";

const node = "w1";
const host = "bench.test";
const optionsHost = "options.test";
const headers = { "Strict-Transport-Security": "max-age=31536000", "X-Content-Type-Options": "nosniff" };
/** The limit is never reached, so that every request is counted and served. */
const requestsPerSecond = 1_000_000;
/** Traefik compresses only bodies of at least this size. */
const pageBytes = 1_024;
/** The speed of a shared host varies over time, so many short runs give a fairer comparison than a few long runs. */
const turnsPerRound = 7;
const defaults =
  "global\n maxconn 1000\ndefaults\n mode http\n timeout connect 5s\n timeout client 1m\n timeout server 1m\n";

interface Proxy {
  readonly name: string;
  readonly port: number;
  /** Whether the route has headers, compression and a rate limit. */
  readonly hasOptions?: true;
  readonly pids: readonly number[];
  /** The requests per CPU second in each run. */
  readonly rates: number[];
}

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
      for (const proxy of proxies) await measure(proxy); // Warms up.
      for (let turn = 0; turn < rounds * turnsPerRound; turn += 1) {
        reportProgress(`turn ${turn + 1} of ${rounds * turnsPerRound}`);
        for (const proxy of turn % 2 === 0 ? proxies : proxies.toReversed()) proxy.rates.push(await measure(proxy));
      }
      return proxies.map(({ name, rates, hasOptions }) => {
        const skein = proxies.find((proxy) => proxy.hasOptions === hasOptions);
        const ratios = rates.map((rate, turn) => (skein?.rates[turn] ?? Number.NaN) / rate);
        const [low, median, high] = [0.25, 0.5, 0.75].map((part) => quantile(ratios, part).toFixed(2));
        return {
          what: `HTTPS requests per CPU second: ${name}`,
          result: quantile(rates, 0.5).toFixed(0),
          details:
            name === skein?.name ? "HAProxy and skeind" : `Skein ÷ ${name}: ${median} (quartiles ${low}, ${high})`,
        };
      });
    } finally {
      for (const pid of started) process.kill(pid, "SIGKILL");
      await removeAllServices();
    }
  };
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
  const backend = `frontend task\n bind :3000\n http-request return content-type text/html string ${"x".repeat(pageBytes)}\n`;
  await measureChange(host, 200, () =>
    start("task.cfg", defaults + backend, ["nsenter", "--net", `--target=${taskPid}`, "haproxy", "-f"]),
  );
  appendFileSync(`${lab.host("client").runDirectory}/hosts`, `${address} ${host} ${optionsHost}\n`);

  const config = `${runDirectory}/ingress/config`;
  const [, endpoint] = /^ {2}server \w+ (\S+:3000) /m.exec(readFileSync(`${config}/haproxy.cfg`, "utf8")) ?? [];
  const pems = globSync(`${config}/*.pem`);
  const [pem = ""] = pems;
  const bare = `${defaults}listen site\n bind :8443 ssl crt ${pem}\n server task ${endpoint}\n`;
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
  const skeinProxy = { name: "Skein", port: 443, pids: [agent, ...findProxyProcesses(node)].map(({ pid }) => pid) };
  const traefikPid = await start("traefik.yml", JSON.stringify(settings), [traefik, "--configFile"]);
  const traefikProxy = { name: "Traefik", port: 9_443, pids: [traefikPid] };
  const proxies: Omit<Proxy, "rates">[] = [
    skeinProxy,
    { name: "bare HAProxy", port: 8_443, pids: [await start("bare.cfg", bare, ["haproxy", "-f"])] },
    traefikProxy,
    ...[skeinProxy, traefikProxy].map((proxy) => ({
      ...proxy,
      name: `${proxy.name} with options`,
      hasOptions: true as const,
    })),
  ];
  for (const [index, commit] of commits.entries()) {
    const port = 10_443 + 2 * index;
    const site = { host, pem: readFileSync(pem, "utf8"), endpoint: endpoint ?? "", port };
    const text = await renderEarlierConfig(commit, `${stateDirectory}/c${index}`, site);
    proxies.push({ name: `Skein at ${commit}`, port, pids: [await start(`c${index}.cfg`, text, ["haproxy", "-f"])] });
  }
  for (const proxy of proxies) {
    const request = ["curl", "--silent", "--fail", "--insecure", "--include", ...getRequestArguments(proxy)];
    const { stdout } = await until({ what: proxy.name, timeoutMs: 60_000 }, async () => {
      const result = await lab.exec("client", request);
      return result.code === 0 ? result : undefined;
    });
    const appliesOptions = /^content-encoding: gzip/im.test(stdout) && /^strict-transport-security:/im.test(stdout);
    if (appliesOptions !== (proxy.hasOptions === true)) throw new Error(`wrong response from ${proxy.name}: ${stdout}`);
  }
  return proxies.map((proxy) => ({ ...proxy, rates: [] }));
}

/** Returns arguments for both curl and wrk. */
function getRequestArguments({ port, hasOptions }: Omit<Proxy, "rates">): readonly string[] {
  return hasOptions ? ["-H", "Accept-Encoding: gzip", `https://${optionsHost}:${port}/`] : [`https://${host}:${port}/`];
}

async function measure(proxy: Proxy): Promise<number> {
  const { name, pids } = proxy;
  const command = lab.wrapCommand("client", ["wrk", "-t1", "-c32", "-d2s", ...getRequestArguments(proxy)]);
  const readCpu = (): number => pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const before = readCpu();
  const { stdout } = await run(command);
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`requests through ${name} failed: ${stdout}`);
  return Number(/(\d+) requests in/.exec(stdout)?.[1]) / (readCpu() - before);
}
