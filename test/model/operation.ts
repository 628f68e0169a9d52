import type { Random } from "../../raft/test/random.ts";
import { extensionOptions, leaderlessDurations, scheduleOptions } from "./extension-options.ts";

/*
 * Generates random cluster operations as lines of text. The simulation ignores an operation that is invalid in the
 * current state. Any line can therefore be removed when a failing history is minimized.
 */

const services = ["a", "b", "c", "d"];
const modes = ["replicas=1", "replicas=3", "replicas=6", "global", "job=2:5", "job=3:3", "globaljob"];
const extras = [
  "constraint=node.role==worker",
  "constraint=node.labels.zone==east",
  "constraint=node.labels.zone!=east",
  "max=1",
  "max=2",
  "cpus=1",
  "cpus=2",
  "generic=gpu:1",
  "port=81:81:host",
  "port=82:82:host",
  "port=0:83:host",
  "port=0:80",
  "port=80:80",
  "network=front",
  "network=front,back",
  "endpoint=dnsrr",
  "spread=node.labels.zone",
  "label=skein.prefer=service==a",
  "label=skein.rank=reserved",
  "restart=any:0",
  "restart=any:300",
  "restart=none",
  "restart=on-failure:1000",
  "restart=any:500:2",
  "restart=on-failure:0:1",
  "restart=any:200:2:5000",
];
const updateOptions = [
  "order=start-first",
  "order=stop-first",
  "parallel=0",
  "parallel=2",
  "delay=700",
  "monitor=0",
  "monitor=1000",
  "ratio=0.5",
  "onfail=pause",
  "onfail=continue",
  "onfail=rollback",
];
const rollbackOptions = updateOptions
  .filter((option) => option !== "onfail=rollback")
  .map((option) => `rollback.${option}`);
const changes = ["image=x:1", "image=x:2", "image=x:3", "force", "constraint=none", "network="];
const losses = [
  "skein.lost-after=2s",
  "skein.on-lost=keep",
  "skein.on-lost=fence",
  "skein.restart.backoff=off",
  "skein.rebalance=auto",
  "skein.min-available=1",
  "skein.min-available=2",
  "skein.min-available=50%",
  "skein.min-available=100%",
];
const labels = ["zone=east", "zone=west", "zone=", "skein.drain=now"];
const descriptions = ["cpus=0", "cpus=2", "cpus=4", "named=gpu:u1,u2", "counted=gpu:1", "at=192.168.1.200"];
const waits = ["0", "1", "300", "700", "1000", "5000", "61000"];

const jobs = modes.filter((mode) => mode.includes("job"));

type Line = (random: Random, node: string) => string;

/** The kinds of operations, each with its weight and generator. */
const kinds: readonly (readonly [number, Line])[] = [
  [3, create],
  [2, createScheduled],
  [1, (random) => `update ${pickOne(random, services)} ${pickOne(random, scheduleOptions)}`],
  [1, (random) => `away ${pickOne(random, leaderlessDurations)}`],
  [
    8,
    (random) =>
      `update ${pickOne(random, services)} ${pickOne(random, changes)} ${pickSeveral(random, listAllOptions(), 2)}`.trim(),
  ],
  [3, (random) => `update ${pickOne(random, services)} ${pickSeveral(random, listAllOptions(), 1)}`.trim()],
  [3, (random) => `scale ${pickOne(random, services)} ${random.below(8)}`],
  [2, (random) => `rollback ${pickOne(random, services)}`],
  [1, (random) => `rm ${pickOne(random, services)}`],
  [
    3,
    (random) => `${pickOne(random, ["stop", "start", "start", "restart", "rebalance"])} ${pickOne(random, services)}`,
  ],
  [1, (random) => `rollbackto ${pickOne(random, services)} ${1 + random.below(3)}`],
  [1, (random) => `${pickOne(random, ["network", "netrm"])} ${pickOne(random, ["front", "back"])}`],
  [1, (random) => `history ${pickOne(random, ["5", "2", "0"])}`],
  [3, (_, node) => `availability ${node} drain`],
  [1, (_, node) => `availability ${node} pause`],
  [3, (_, node) => `availability ${node} active`],
  [2, (random, node) => `label ${node} ${pickOne(random, labels)}`],
  [2, (random, node) => `describe ${node} ${pickOne(random, descriptions)}`],
  [2, (_, node) => `kill ${node}`],
  [1, (_, node) => `crash ${node}`],
  [3, (_, node) => `revive ${node}`],
  [1, (_, node) => `noderm ${node} force`],
  [1, (_, node) => `join ${node}`],
  [3, () => "leader"],
  [1, () => "unknown"],
  [12, (random) => `busy ${random.below(1_000_000)}`],
  [4, (random, node) => `sync ${node} ${random.below(1_000_000)}`],
  [4, (random, node) => `move ${node} ${random.below(1_000_000)}`],
  [4, (random, node) => `deliver ${node} ${random.below(1_000_000)}`],
  [5, (random) => `fault ${random.below(1_000_000)}`],
  [3, () => "work"],
  [9, (random) => `wait ${pickOne(random, waits)}`],
];
const line = kinds.flatMap(([weight, make]) => Array.from({ length: weight }, () => make));

/** Generates one history: a few nodes join, followed by random operations. */
export function generateOperations(random: Random): readonly string[] {
  const nodes = Array.from({ length: nodesCount(random) }, (_, index) => `w${index + 1}`);
  const known = ["m1", ...nodes, "w50"];
  const joins = nodes.map((name) => `join ${name}`);
  const networks = ["network front subnet=10.9.0.0/28", "network back"];
  const creates = Array.from({ length: 1 + random.below(3) }, () => create(random));
  const length = 8 + random.below(32);
  const lines = Array.from({ length }, () =>
    (line[random.below(line.length)] ?? (() => "work"))(random, pickOne(random, known)),
  );
  return [...joins, ...networks, ...creates, ...lines, ...(random.chance(0.6) ? ["heal"] : [])];
}

function create(random: Random): string {
  const network = random.chance(0.3) ? "network=front " : "";
  const lost = random.chance(0.3) ? `${pickOne(random, losses)} ` : "";
  return `create ${pickOne(random, services)} ${pickOne(random, modes)} ${network}${lost}${pickSeveral(random, listAllOptions(), 3)}`.trim();
}

/**
 * Creates a scheduled job. Only two job names are used, so that later operations usually refer to a job that exists.
 */
function createScheduled(random: Random): string {
  const extra = pickSeveral(random, [...scheduleOptions, ...extensionOptions], 2);
  return `create ${pickOne(random, ["a", "d"])} ${pickOne(random, jobs)} ${scheduleOptions[random.below(2)]} ${extra}`.trim();
}

/** Picks the number of nodes. It is usually small, so that tasks compete for nodes, and occasionally large. */
function nodesCount(random: Random): number {
  if (random.chance(0.03)) return 10 + random.below(40);
  return 1 + random.below(5);
}

function listAllOptions(): readonly string[] {
  return [...extras, ...extensionOptions, ...updateOptions, ...updateOptions, ...rollbackOptions];
}

function pickOne(random: Random, options: readonly string[]): string {
  return options[random.below(options.length)] ?? "";
}

function pickSeveral(random: Random, from: readonly string[], most: number): string {
  const chosen = Array.from({ length: random.below(most + 1) }, () => pickOne(random, from));
  const options = new Set(chosen);
  // Put `port=none` first to remove the previous ports. Otherwise the spec could contain a duplicate port, and would be
  // rejected before it reaches the planner.
  return [...(chosen.some((option) => option.startsWith("port=")) ? ["port=none"] : []), ...options].join(" ");
}
