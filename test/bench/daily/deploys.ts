import { symlinkSync } from "node:fs";
import { dirname } from "node:path";
import { TestSshServer } from "../../../cli/ssh/test/server.ts";
import type { ImageFile } from "../../../deploy/lab/engine-images.ts";
import { installDockerCompose } from "../../../deploy/setup/conda-programs.ts";
import { downloadContainerdEngine, downloadNewerEngine } from "../../../deploy/setup/newer-engine.ts";
import { dockerCommand, lab, measureSeconds } from "../../e2e/harness/cluster.ts";
import type { Row } from "../run.ts";
import {
  type Access,
  type Change,
  deployWithSkein,
  runWithBuilder,
  type Site,
  startChange,
  startWorkstation,
  wrapCommand,
  writeProject,
} from "./deploy-site.ts";

/* Times the deploy of a one-line change. Each benchmark creates its own lab of one manager and one worker. */

const shapes = [
  { title: "1 replica", replicas: 1, services: 1 },
  { title: "3 replicas", replicas: 3, services: 1 },
  { title: "chain of 3 services", replicas: 1, services: 3 },
] as const;
/** The last old replica is kept for a monitor period, which two replicas have no other batches to overlap with. */
const worstShape = { title: "2 replicas", replicas: 2, services: 1 } as const;
const test = ["CMD", "wget", "-qO-", "http://127.0.0.1/"];
/** The longest interval comes first, because Compose waits for it while the other cases run. */
const checks = [
  { title: "default interval", healthcheck: { test }, isDefaultInterval: true },
  { title: "10 s interval", healthcheck: { test, interval: "10s" }, isDefaultInterval: false },
  { title: "no health check", healthcheck: undefined, isDefaultInterval: false },
] as const;
const target = { batchSeconds: 2, monitorSeconds: 5, builderSeconds: 3 } as const;

/** Compares `skein stack deploy` with `docker compose up --build --wait`. */
export function compareDeploys(images: readonly ImageFile[]): Promise<readonly Row[]> {
  return withLab(images, async () => {
    const compose = await installDockerCompose();
    const up = (site: Site, version: string, flag: string): Promise<unknown> =>
      runWithBuilder([compose, "-f", writeProject(site, version, "compose"), "up", "--build", flag]);
    const cases = checks
      .flatMap((check) =>
        [...shapes, ...(check.healthcheck === undefined ? [worstShape] : [])].map((shape) => ({
          ...shape,
          ...check,
          title: `${shape.title}, ${check.title}`,
        })),
      )
      .map((each, index) => ({ ...each, name: `site${index}`, baseImage: "busybox", port: 8_000 + 10 * index }));
    await Promise.all(cases.map((site) => up(site, "old", "--detach")));
    await Promise.all(cases.map((site) => deployWithSkein(site, "old")));
    const rows: Promise<readonly Row[]>[] = [];
    for (const site of cases) {
      const skein = await (await startChange(listUrls("m1", site.port, 1), "new", () => deployWithSkein(site, "new")))
        .result;
      const urls = listUrls("client", site.port, site.replicas);
      const { result } = await startChange(urls, "new", () => up(site, "new", "--wait"));
      rows.push(
        result.then(
          (plain) => formatRows(site, skein, plain),
          (error: unknown) => [{ what: site.title, result: "failed", details: String(error) }],
        ),
      );
      if (site.healthcheck === undefined) await rows.at(-1);
    }
    return (await Promise.all(rows)).flat();
  });
}

function formatRows(
  site: Site & { readonly title: string; readonly isDefaultInterval: boolean },
  skein: Change,
  compose: Change,
): readonly Row[] {
  const answers = compose.answersSeconds + target.batchSeconds * site.replicas * site.services;
  const returns = Math.min(
    answers + target.monitorSeconds,
    site.isDefaultInterval ? compose.returnsSeconds / 2 : Number.POSITIVE_INFINITY,
  );
  const failures = `failed requests: ${skein.failedRequests}, Compose ${compose.failedRequests}`;
  return [
    {
      what: `${site.title}: new version answers`,
      result: formatSeconds(skein.answersSeconds),
      details: `Compose ${formatSeconds(compose.answersSeconds)} (target: at most ${formatSeconds(answers)}); ${failures}`,
    },
    {
      what: `${site.title}: command returns`,
      result: formatSeconds(skein.returnsSeconds),
      details: `Compose ${formatSeconds(compose.returnsSeconds)} (target: at most ${formatSeconds(returns)})`,
    },
  ];
}

/** Compares the ways in which the CLI reads a 1 GB image from its builder. */
export function compareBuilders(images: readonly ImageFile[]): Promise<readonly Row[]> {
  return withLab(images, async () => {
    const containerdEngine = await downloadContainerdEngine();
    const site: Site = { name: "large", baseImage: "large-base", replicas: 1, services: 1, port: 8_000 };
    const directory = `${lab.host("client").stateDirectory}/large`;
    // Like a real image, this one compresses to 40%.
    await runScript(`mkdir ${directory}; cd ${directory}; mkdir bin; cp "$(command -v busybox)" bin; ln -s busybox bin/httpd
      head -c 400M /dev/urandom >random; truncate -s 600M zeros; tar -cf base.tar bin random zeros`);
    const prepare = async (version: string): Promise<void> => {
      await runScript(`docker import ${directory}/base.tar ${site.baseImage}`);
      await deployWithSkein(site, version);
    };
    const measure = (version: string, access?: Access): Promise<number> =>
      measureSeconds(() => deployWithSkein(site, version, access));
    await prepare("classic");
    // The first change also delivers the base layer to the node that did not run the first task.
    await measure("warm-up");
    const local = await measure("local");
    const others = new Map<string, number>();
    others.set("SSH builder, classic store", await withSsh((access) => measure("ssh", access)));
    // An engine with another hostname counts as one in a VM or behind TCP, which only `docker save` can read.
    others.set("other remote builder, classic store", await measure("remote", { host: "m1" }));
    await lab.kill("client");
    await lab.start("client");
    await startWorkstation(containerdEngine, []);
    await prepare("containerd");
    others.set("local builder, containerd store", await measure("containerd-local"));
    others.set("SSH builder, containerd store", await withSsh((access) => measure("containerd-ssh", access)));
    return [...others].map(([builder, seconds]) => ({
      what: `small change to a 1 GB image, ${builder}`,
      result: formatSeconds(seconds),
      details: `local builder, classic store ${formatSeconds(local)} (target: at most ${formatSeconds(local + target.builderSeconds)})`,
    }));
  });
}

async function withLab(images: readonly ImageFile[], measure: () => Promise<readonly Row[]>): Promise<readonly Row[]> {
  const engine = await downloadNewerEngine();
  try {
    await lab.up({ managers: 1, workers: 1, agents: true, engine, images: [] });
    await startWorkstation(
      engine,
      images.filter(({ name }) => name.startsWith("busybox")),
    );
    return await measure();
  } finally {
    await lab.down();
  }
}

async function withSsh(measure: (access: Access) => Promise<number>): Promise<number> {
  const sshd = new TestSshServer();
  try {
    await sshd.start([], wrapCommand("client", []));
    symlinkSync(dockerCommand(), `${sshd.remoteBin}/docker`);
    const variables = [
      `PATH=${dirname(process.execPath)}:${sshd.remoteBin}:${sshd.environment.PATH}`,
      `SKEIN_BUILD_HOST=ssh://builder${lab.host("client").engineSocket}`,
    ];
    return await measure({ host: "client", variables });
  } finally {
    await sshd.stop();
  }
}

function runScript(script: string): Promise<unknown> {
  return runWithBuilder(["sh", "-ec", script]);
}

function listUrls(host: string, firstPort: number, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `http://${lab.host(host).address}:${firstPort + index}/`);
}

function formatSeconds(seconds: number): string {
  return `${seconds.toFixed(1)} s`;
}
