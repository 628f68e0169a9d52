import { isUtf8 } from "node:buffer";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { cacheDirectory } from "../../images/cache.ts";
import { removeCgroups } from "../../lab/cgroups.ts";
import { repositoryRoot } from "../../lab/plan.ts";
import { docker } from "../../setup/docker-cli.ts";
import { findDebianMirror } from "../../setup/newer-engine.ts";
import { findOnPath } from "../../setup/setup.ts";
import { attempt, run } from "../../tools/command.ts";
import { respondsToPing } from "../../tools/unix-http.ts";
import { until } from "../../tools/until.ts";

/* Builds the image of compose.yml without an image registry. */

/** The engine's data stays here, so that later runs reuse the base image and the package layers. */
const cache = `${cacheDirectory}/try`;
const cgroup = "skein-try-build";

/** Copies the work tree as Git for Windows checks it out: with CRLF line endings, and without executable bits. */
export async function createWindowsCheckout(directory: string): Promise<void> {
  const list = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  for (const path of (await run(list, { directory: repositoryRoot })).stdout.split("\0")) {
    if (path === "" || !existsSync(`${repositoryRoot}/${path}`)) continue;
    const content = readFileSync(`${repositoryRoot}/${path}`);
    const isText = isUtf8(content) && !content.includes(0);
    mkdirSync(dirname(`${directory}/${path}`), { recursive: true });
    writeFileSync(`${directory}/${path}`, isText ? content.toString().replace(/\r?\n/g, "\r\n") : content);
  }
}

/**
 * Builds the image with Compose, and saves it as `workDirectory/image.tar`. Lab hosts cannot download packages, so the
 * build uses an engine in this machine's network. That engine creates no bridge and no firewall rules.
 */
export async function buildImage(compose: string, checkout: string, workDirectory: string): Promise<string> {
  const socket = `${workDirectory}/docker.sock`;
  const options = { env: { DOCKER_HOST: `unix://${socket}` }, directory: checkout };
  const stopEngine = await startEngine(socket, workDirectory);
  try {
    const [, base = ""] = /^FROM (\S+)/m.exec(readFileSync(`${checkout}/deploy/try/Dockerfile`, "utf8")) ?? [];
    if ((await attempt([docker, "image", "inspect", base], options)).code !== 0)
      await run([docker, "import", ...(await createBaseImage(workDirectory)), base], options);
    const override = `${workDirectory}/host-network.yml`;
    writeFileSync(override, "services: { lab: { build: { network: host } } }\n");
    await run([compose, "-f", "deploy/try/compose.yml", "-f", override, "build"], options);
    await run([docker, "image", "prune", "--force"], options);
    await run([docker, "save", "--output", `${workDirectory}/image.tar`, "skein-try-lab"], options);
    return `${workDirectory}/image.tar`;
  } finally {
    await stopEngine();
  }
}

/** Returns a function that stops the engine. */
async function startEngine(socket: string, workDirectory: string): Promise<() => Promise<void>> {
  // The private mounts keep the engine away from the files of an installed engine.
  const script = `for path in /run /opt /etc/docker; do [ ! -d $path ] || mount -t tmpfs tmpfs $path; done
    exec "$@" >"$0" 2>&1`;
  const log = `${workDirectory}/dockerd.log`;
  const engine = spawn("setpriv", [
    ...["--pdeathsig", "TERM", "unshare", "--mount", "sh", "-ec", script, log],
    ...["dockerd", `--host=unix://${socket}`, `--data-root=${cache}`],
    ...[`--cgroup-parent=/${cgroup}`, "--bridge=none", "--iptables=false", "--ip-forward=false", "--ip-masq=false"],
  ]);
  const exited = once(engine, "exit");
  await until({ what: `the build engine (log: ${log})`, timeoutMs: 60_000 }, async () => {
    if (engine.exitCode !== null) throw new Error(`the build engine exited:\n${readFileSync(log, "utf8")}`);
    return respondsToPing(socket);
  });
  return async () => {
    engine.kill();
    await exited;
    await removeCgroups(cgroup);
  };
}

/**
 * Creates a substitute for the official Node.js image: a minimal Debian 12 with Node.js and npm. apt and npm use this
 * machine's package sources. Returns the arguments for `docker import`.
 */
async function createBaseImage(workDirectory: string): Promise<readonly string[]> {
  const root = `${workDirectory}/base`;
  const bootstrap = ["mmdebstrap", "--variant=minbase", '--aptopt=APT::Sandbox::User "root"', "bookworm", root];
  await run(["unshare", "--mount", ...bootstrap, await findDebianMirror()]);
  cpSync(process.execPath, `${root}/usr/local/bin/node`);
  cpSync(dirname(dirname(realpathSync(await findOnPath("npm")))), `${root}/usr/local/lib/node_modules/npm`, {
    recursive: true,
    dereference: true,
  });
  await run(["ln", "-s", "../lib/node_modules/npm/bin/npm-cli.js", `${root}/usr/local/bin/npm`]);
  const environment = [
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    `npm_config_registry=${(await run(["npm", "config", "get", "registry"])).stdout.trim()}`,
  ];
  const certificates = process.env["NODE_EXTRA_CA_CERTS"];
  if (certificates !== undefined) {
    cpSync(certificates, `${root}/etc/npm-ca.pem`, { dereference: true });
    environment.push("NODE_EXTRA_CA_CERTS=/etc/npm-ca.pem");
  }
  await run(["tar", "--create", "--file", `${root}.tar`, "--directory", root, "."]);
  return [...environment.flatMap((entry) => ["--change", `ENV ${entry}`]), `${root}.tar`];
}
