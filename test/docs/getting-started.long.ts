import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { findOrInstallSops } from "../../deploy/setup/conda-programs.ts";
import { BackgroundCommand } from "../e2e/machines/helpers.ts";
import { readCodeBlocks, root, tutorialPage } from "./code-blocks.ts";
import type { Order } from "./shop-load.ts";
import { polling, servers, TutorialLab } from "./tutorial-lab.ts";
import { maskOutput, toOutputPattern } from "./tutorial-output.ts";

/*
 * Follows the tutorial from one host to three with the packages, cuts the power of each host under load, and runs the recipes.
 * Each test continues from the previous test's state.
 */

const lab = new TutorialLab();
const [partOne = "", partTwo = ""] = readFileSync(`${root}/${tutorialPage}`, "utf8").split(/^## Part 2/m);
/** Matches a command with its output, or a comment that stands for an action of the reader. */
const stepPattern = /^client\$ (?<command>.*)\n(?<output>[\s\S]*?)(?=^client\$ |^```)|^<!-- lab: (?<action>.*) -->/gm;
/** Read-only commands are repeated until the cluster has converged. */
const readOnlyCommand = /^curl (?!-d )|^skein \w+ (ls|ps)\b/;
let orderedAt = 0;
let requests: BackgroundCommand | undefined;

beforeAll(() => lab.start(), 900_000);
afterEach(async ({ task }) => {
  if (task.result?.state !== "fail") return;
  const script = "set +e; skein node ls; skein stack ps --no-trunc shop; skein service explain shop_db";
  console.log((await lab.attempt(`${script}; skein stack logs --tail 10 shop`)).stdout);
});
afterAll(async () => {
  await requests?.kill();
  await lab.hosts.stop();
});

async function followSteps(markdown: string): Promise<void> {
  const steps = [...markdown.matchAll(stepPattern)].map(({ groups = {} }) => groups);
  expect(steps.length).toBeGreaterThan(10);
  for (const { command = "", output = "", action } of steps) {
    if (action !== undefined) await performAction(action);
    else if (command.startsWith("cd ")) lab.directory += `/${command.slice(3)}`;
    else await checkCommand(command, output);
  }
}

async function checkCommand(command: string, output: string): Promise<void> {
  if (readOnlyCommand.test(command)) {
    const read = async (): Promise<string> => maskOutput((await lab.attempt(command)).stdout);
    await expect.poll(read, { ...polling, timeout: 60_000, message: command }).toMatch(toOutputPattern(output));
    // The comparison masks the task placement.
    if (command.endsWith("'{{.Node}}' hello_web")) expect(await lab.listNodes("hello_web")).toEqual(servers);
    return;
  }
  // The lab has no registry in which to resolve BusyBox.
  const offline = command.replace(/stack deploy(?=.* hello$)/, "$& --resolve-image never");
  const actual = maskOutput(await lab.run(offline, output.includes(" failed: ") ? 1 : 0));
  expect.soft(actual, command).toMatch(toOutputPattern(output));
  // The omitted lines must not hide a warning. pip's warning about root is in capitals.
  expect.soft(actual, command).not.toMatch(/^[Ww]arning/m);
  if (command.startsWith("curl -d ")) orderedAt = Date.now();
}

async function performAction(action: string): Promise<void> {
  if (action === "start requests") return await startRequests();
  if (action === "stop requests") return await checkRequests();
  const [databaseServer = ""] = await lab.listNodes("shop_db");
  if (action === "resolve shop.test") lab.resolveShopTo(servers.find((server) => server !== databaseServer) ?? "");
  else if (action === "power on") await lab.powerOn();
  else if (action === "power off") {
    await lab.waitForStandby(orderedAt);
    await lab.powerOff(databaseServer);
    await lab.waitForLossOfDatabase();
  } else throw new Error(`unknown action in the tutorial: ${action}`);
}

/** Requests the page from the first server, on a new connection each time, while the other servers join. */
async function startRequests(): Promise<void> {
  const curl = `curl -sS --max-time 10 http://${lab.hosts.plan("m1").address}:8080`;
  requests = new BackgroundCommand(lab.hosts, `sh -c 'while :; do ${curl}; sleep 0.2; done'`);
  await requests.waitForOutput(/version 2 on m1/);
}

async function checkRequests(): Promise<void> {
  for (const server of servers) await requests?.waitForOutput(new RegExp(`on ${server}`));
  await requests?.kill();
  const responses = requests?.output.trim().split("\n") ?? [];
  requests = undefined;
  console.log(`${responses.length} requests while the servers joined`);
  expect.soft(responses.filter((line) => !/^version 2 on m\d$/.test(line))).toEqual([]);
}

test("part 1 of the tutorial prints the documented output", async () => {
  writeFileSync(`${lab.directory}/compose.yaml`, /^```yaml\n([\s\S]*?)^```/m.exec(partOne)?.[1] ?? "");
  await followSteps(partOne);
});

test("part 2 of the tutorial prints the documented output", async () => {
  // A pushed image takes the place of the registry's image.
  for (const stack of ["shop", "staging"]) await lab.run(`skein image push --stack ${stack} postgres:17`);
  await followSteps(partTwo);
  expect(await lab.run("skein volume ls")).toMatch(/^shop_data .* old copy/m);
  expect(await lab.run("skein stack logs --grep itme --tail 1 shop")).toContain("itme");
});

test("the shop survives a power cut of each host under load, and loses only writes after the reported time", async () => {
  const addresses = servers.map((server) => lab.hosts.plan(server).address).join(" ");
  const load = new BackgroundCommand(
    lab.hosts,
    `node ${root}/test/docs/shop-load.ts ${lab.directory}/ca.pem ${addresses}`,
  );
  onTestFinished(() => load.kill());
  const getOrders = (): readonly Order[] =>
    (load.output.match(/^\{.*\}$/gm) ?? []).map((line) => JSON.parse(line) as Order);
  await lab.waitForStandby(orderedAt);
  const { Source, Target } = (await lab.getStandby()) ?? {};
  // The database's host is last, so that each of the three roles fails once.
  const roles = [Target?.Hostname, Source?.Hostname];
  for (const server of servers.toSorted((left, right) => roles.indexOf(left) - roles.indexOf(right)))
    await cutPower(server, getOrders);
}, 1_800_000);

async function cutPower(server: string, getOrders: () => readonly Order[]): Promise<void> {
  const startedAt = Date.now();
  await expect.poll(async () => new Set(await lab.listNodes("shop_web")).size, polling).toBe(2);
  await waitForRecovery(getOrders);
  const hasDatabase = (await lab.listNodes("shop_db")).includes(server);
  if (hasDatabase) await lab.waitForStandby(startedAt);
  const listTasks = () =>
    lab.query("stack ps --filter desired-state=running --format '{{.Node}} {{.Name}} {{.ID}}' shop");
  const tasks = await listTasks();
  const isLeader = (await lab.query("node ls --format '{{.Hostname}} {{.ManagerStatus}}'")).includes(
    `${server} Leader`,
  );

  const cutAt = Date.now();
  await lab.powerOff(server);
  const offAt = Date.now();
  const capturedAt = hasDatabase ? await failOver() : Number.POSITIVE_INFINITY;
  await expect
    .poll(() => lab.query("node ls --format '{{.Hostname}} {{.Status}}'"), polling)
    .toContain(`${server} Down`);
  await waitForRecovery(getOrders);
  // The connection pools on the other hosts have recovered without a restart.
  expect(await listTasks()).toEqual(expect.arrayContaining(tasks.filter((task) => !task.startsWith(server))));
  const survivors = lab.onlineServers;
  await lab.powerOn();
  await waitForRecovery(getOrders);

  const acknowledged = getOrders().filter(({ isAcknowledged }) => isAcknowledged);
  const mustSurvive = ({ sentAt, endedAt }: Order): boolean => endedAt < capturedAt || sentAt > offAt;
  let lost: readonly Order[] = [];
  // Requiring the status also checks the worker, which needs a moment for the newest orders.
  const findWronglyLost = async (): Promise<readonly Order[]> => {
    const shipped = new Set(await lab.querySql("select item from orders where status = 'shipped'"));
    lost = acknowledged.filter(({ item }) => !shipped.has(item));
    return lost.filter(mustSurvive);
  };
  await expect.poll(findWronglyLost, polling).toEqual([]);
  console.log(
    [
      `power cut of ${server}${isLeader ? " (leader)" : ""}, with: ${tasks.filter((task) => task.startsWith(server))}`,
      ...survivors.map((name) => `through ${name}: ${describeOutage(selectOrders(getOrders(), name), cutAt)}`),
      `lost orders: ${lost.length} of ${acknowledged.length}`,
      ...(hasDatabase ? [`reported bound: the last ${(offAt - capturedAt) / 1_000} s`] : []),
    ].join("\n  "),
  );
}

/** Performs the only manual action, as soon as the cluster reports the loss. Returns the time that the command reports. */
async function failOver(): Promise<number> {
  await lab.waitForLossOfDatabase();
  const output = await lab.run("skein service failover --yes shop_db");
  const capturedAt = Date.parse(/with the data from (\S+Z)/.exec(output)?.[1] ?? "");
  expect(capturedAt).toBeGreaterThan(0);
  return capturedAt;
}

/** Waits until all replicas run, and each online server has then acknowledged 20 orders in a row. */
async function waitForRecovery(getOrders: () => readonly Order[]): Promise<void> {
  await expect
    .poll(() => lab.query("stack services --format {{.Replicas}} shop"), polling)
    .toEqual(["1/1", "1/1", "2/2"]);
  const since = Date.now();
  const isServing = (server: string): boolean =>
    selectOrders(getOrders(), server)
      .slice(-20)
      .filter(({ isAcknowledged, sentAt }) => isAcknowledged && sentAt > since).length === 20;
  await expect.poll(() => lab.onlineServers.filter(isServing), polling).toEqual(lab.onlineServers);
}

function selectOrders(orders: readonly Order[], server: string): readonly Order[] {
  return orders.filter(({ address }) => address === lab.hosts.plan(server).address);
}

/** The outage is the longest time without an acknowledged order, from the power cut until the host has rejoined. */
function describeOutage(orders: readonly Order[], cutAt: number): string {
  const later = orders.filter(({ endedAt }) => endedAt > cutAt);
  const times = later.filter(({ isAcknowledged }) => isAcknowledged).map(({ endedAt }) => endedAt);
  const outageMs = Math.max(...times.map((time, index) => time - (times[index - 1] ?? cutAt)));
  return `outage ${(outageMs / 1_000).toFixed(1)} s, ${later.length - times.length} of ${later.length} orders failed`;
}

describe("recipes", () => {
  const getRecipe = (text: string): string =>
    readCodeBlocks().find((block) => block.location.startsWith("docs/recipes.md") && block.text.includes(text))?.text ??
    expect.unreachable(`no recipe contains "${text}"`);

  test("sops supplies the same secret as the plaintext file", async () => {
    symlinkSync(await findOrInstallSops(), `${lab.hosts.home}/bin/sops`);
    const setup = `cp .env ~/plain.env; age-keygen -o ~/age.key
      export SOPS_AGE_KEY_FILE=$HOME/age.key SOPS_AGE_RECIPIENTS=$(age-keygen -y ~/age.key)`;
    expect(await lab.run(`${setup}\n${getRecipe("sops ")}`)).toContain("Stack shop is unchanged");
  });

  test("the workflow deploys a migration with a restricted token", async () => {
    const settings = "SKEIND_HOST=tcp://0.0.0.0:2376\nSKEIND_TLSVERIFY=1\n";
    await lab.hosts.sh("m1", "cat >>/etc/default/skeind; systemctl restart skeind; skein node ls", settings);
    const migration = `alter table orders add note text, add options jsonb default '{"gift":false,"tax":"7%"}';`;
    writeFileSync(`${lab.directory}/app/migrations/002-notes.sql`, migration);
    const workflow = parse(readFileSync(`${lab.directory}/.github/workflows/deploy.yml`, "utf8"));
    // The lab has no issuer, so a token replaces the session. browser-sign-in.long.ts runs the sign-in step.
    await lab.run(`token=$(skein access grant ci --role deploy --stack shop --token); set -a; . ~/plain.env
      skein swarm ca > cluster-ca.pem; skein() { command skein --tlsverify --tlscacert cluster-ca.pem "$@"; }
      SKEIN_TOKEN=$token SKEIN_HOST=tcp://${lab.hosts.plan("m1").address}:2376 GITHUB_SHA=abc123
      ${workflow.jobs.deploy.steps.at(-1).run}`);
    expect(await lab.query("stack history --format '{{.By}} {{.Message}}' shop")).toContain("ci abc123");
    await expect.poll(() => lab.querySql("select count(note) from orders"), polling).toEqual(["0"]);
  });

  test("staging has its own data", async () => {
    await lab.run(getRecipe(".env.staging"));
    expect(await lab.run("curl --cacert ca.pem https://staging.shop.test")).toBe("[]\n");
    expect(await lab.run("curl --cacert ca.pem https://shop.test")).toContain("shipped");
  });
});
