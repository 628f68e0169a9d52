import { addLatency, block, breakStarts, crash, flap, hang, hangLeaderDisk, loseQuorum, partition } from "./faults.ts";
import type { Testbed } from "./testbed.ts";

export interface Scenario {
  readonly name: string;
  /** Runs before the measurement starts. */
  readonly prepare?: (testbed: Testbed) => Promise<void>;
  readonly inject: (testbed: Testbed) => Promise<void> | void;
  /** Matches a status line or an alert that names the cause. Absent if the fault needs no operator. */
  readonly cause?: RegExp;
  /** Matches the paths that cannot recover while the fault lasts. The scenario does not wait for these paths. */
  readonly lost?: RegExp;
  /** The minimum duration, for a fault whose effects can start late. */
  readonly minSeconds?: number;
  readonly isEncrypted?: true;
  readonly isSkeinOnly?: true;
}

const workerDown = /w2 (is )?down/;
const noDataPath = /w2.*no data path/;
const runtimeHung = /w2.*runtime hung/;
const startsFail = /w2.*starts fail/;
const noQuorum = /lost quorum|does not have a leader/;
const workerDies = { inject: ({ lab }: Testbed) => lab.kill("w2"), cause: workerDown, lost: /^db/ };

export const scenarios: readonly Scenario[] = [
  { name: "no-fault", inject: () => undefined },
  { name: "worker-dies", ...workerDies },
  { name: "worker-freezes", inject: ({ lab }) => lab.freeze("w2"), cause: workerDown, lost: /^db/ },
  {
    name: "worker-flaps",
    inject: (bed) => bed.runInBackground(flap(bed, "w2")),
    cause: /w2.*flapping/,
    minSeconds: 70,
  },
  {
    name: "workers-partitioned",
    inject: (bed) => partition(bed, "w1", "w2"),
    cause: /w[12].*peer unreachable/,
    lost: /^(db|solo)/,
  },
  { name: "data-path-blocked", inject: (bed) => block(bed, "w2", "udp dport 4789"), cause: noDataPath, lost: /^db/ },
  {
    name: "worker-misses-leader",
    inject: (bed) => partition(bed, "w2", bed.leader),
    cause: /(w2|m\d).*peer unreachable/,
    minSeconds: 30,
  },
  { name: "packet-loss", inject: ({ lab }) => lab.drop("w2", 20), cause: /w2.*packet loss/, minSeconds: 60 },
  { name: "skeind-dies", inject: ({ lab }) => lab.killAgent("w2"), cause: workerDown, isSkeinOnly: true },
  {
    name: "dockerd-hangs",
    inject: (bed) => hang(bed, "w2", "dockerd"),
    cause: /w2.*(engine|runtime hung)/i,
    minSeconds: 40,
  },
  {
    name: "containerd-hangs",
    inject(bed) {
      hang(bed, "w2", "containerd");
      crash(bed, "solo");
    },
    cause: runtimeHung,
  },
  { name: "starts-hang", inject: (bed) => breakStarts(bed, "sleep 600"), cause: startsFail },
  { name: "starts-fail", inject: (bed) => breakStarts(bed, "exit 1"), cause: startsFail },
  { name: "proxy-hangs", inject: (bed) => hang(bed, "w1", "haproxy"), isSkeinOnly: true },
  { name: "leader-dies", inject: ({ lab, leader }) => lab.kill(leader), cause: /m\d (is down|down|\w+ unreachable)/ },
  {
    name: "leader-port-blocked",
    inject: (bed) => block(bed, bed.leader, "tcp dport 2377"),
    cause: /m\d.*Raft blocked/,
    minSeconds: 30,
  },
  { name: "leader-disk-hangs", inject: hangLeaderDisk, cause: /m\d.*disk|disk.*m\d/ },
  {
    name: "follower-misses-leader",
    inject: (bed) => partition(bed, bed.follower, bed.leader),
    cause: /m\d.*unreachable/,
    minSeconds: 30,
  },
  { name: "quorum-lost", inject: loseQuorum, cause: noQuorum, lost: /^write/ },
  {
    name: "no-quorum-tasks-crash",
    prepare: loseQuorum,
    inject: (bed) => crash(bed, "web", "rr", "solo", "db"),
    lost: /^write/,
  },
  { name: "no-quorum-worker-dies", prepare: loseQuorum, inject: workerDies.inject, lost: /^(write|db|solo)/ },
  {
    name: "no-quorum-worker-reboots",
    prepare: loseQuorum,
    inject: ({ lab }) => lab.kill("w2").then(() => lab.start("w2")),
    lost: /^write/,
  },
  { name: "latency", inject: (bed) => addLatency(bed, "w2", 200), minSeconds: 45 },
  { name: "latency-worker-dies", ...workerDies, prepare: (bed) => addLatency(bed, "w1", 200) },
  { name: "encrypted-worker-dies", ...workerDies, isEncrypted: true, isSkeinOnly: true },
  {
    name: "encrypted-data-path-blocked",
    inject: (bed) => block(bed, "w2", "udp dport 4790"),
    cause: noDataPath,
    lost: /^db/,
    isEncrypted: true,
    isSkeinOnly: true,
  },
];
