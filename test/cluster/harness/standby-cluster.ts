import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { skein } from "../../../cli/test/session.ts";
import { findProblems } from "../../../manager/problems/problem.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { BackupSummary } from "../../../model/backup/api.ts";
import type { Standby } from "../../../model/volume/standby.ts";
import { until } from "./cluster.ts";
import { VolumeCluster } from "./volume-cluster.ts";

/** A cluster whose standby copies are refreshed on request. Its services need a long interval, such as `24h`. */
export class StandbyCluster extends VolumeCluster {
  override async setUp(): Promise<void> {
    await super.setUp();
    for (const name of ["w1", "w2"]) this.node(name).engine.images.add("busybox:latest");
  }

  get leader() {
    return assertPresent(this.node("m1").node.presumedLeader(), "the leader").manager;
  }

  listStandbys(service: string): readonly Standby[] {
    const view = this.leader.view();
    return [...view.standbys()].filter(({ serviceId }) => serviceId === view.serviceByName(service)?.id);
  }

  untilAttempted(service: string): Promise<Standby> {
    const find = async () => this.listStandbys(service).find(({ attemptedAt, retiredAt }) => attemptedAt && !retiredAt);
    return until("a refresh", find);
  }

  async refresh(service: string): Promise<Standby> {
    const event = { kind: "refreshed", attemptedAt: 0, pausedMs: 0, targetFailures: 0 } as const;
    const { id: standbyId } = await this.untilAttempted(service);
    await this.leader.submit({ kind: "noteStandby", standbyId, event }, AbortSignal.timeout(10_000));
    return await this.untilAttempted(service);
  }

  /** Writes files into a volume on w1. */
  write(volume: string, files: Readonly<Record<string, string | Buffer>>): void {
    for (const [name, content] of Object.entries(files)) {
      const path = this.path("w1", volume, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
    }
  }

  /** Runs a `skein` command that must succeed, and returns its output. */
  async run(line: string): Promise<string> {
    const { exitCode, stdout, stderr } = await skein(line.split(" "), { host: `unix://${this.node("m1").socket}` });
    expect(exitCode, stdout + stderr).toBe(0);
    return stdout + stderr;
  }

  /** Newest first. */
  async listPoints(service: string): Promise<readonly BackupSummary[]> {
    const { status, body } = await this.request("GET", `/skein/v1/backups/snapshots?service=${service}&points=true`);
    expect(status, JSON.stringify(body)).toBe(200);
    return (body as readonly BackupSummary[]).filter(({ RestorePoint }) => RestorePoint !== undefined);
  }

  /** Waits for the node's volume report, from which the leader learns of a replica's first restore point. */
  untilPoints(service: string, count: number): Promise<readonly BackupSummary[]> {
    const find = () => this.listPoints(service).then((points) => points.length === count && points);
    return until(`${count} restore points`, find);
  }

  listAlerts(service: string): readonly Problem[] {
    const problems = findProblems(this.leader.view(), this.leader.now());
    return problems.filter(({ about }) => about.name === service);
  }
}
