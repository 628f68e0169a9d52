import { createHash } from "node:crypto";
import { assertPresent } from "../../../base/assert.ts";
import { Simulation } from "../../../manager/features/backups/control/test/simulation.ts";
import { explainService } from "../../../manager/plan/explain.ts";
import { serviceSpec } from "../../../manager/plan/scenario/spec.ts";
import { moveCommand } from "../../../manager/plan/scenario/volumes.ts";
import { apply } from "../../../manager/store/state.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import type { Rows, TableName } from "../../../model/cluster/view.ts";
import type { CertificateFailure } from "../../../model/http/certificate.ts";
import type { StoredImage } from "../../../model/image/image.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { moveProgressQuery } from "../../../model/parse/node-queries.ts";
import { volumeRemovalQuery } from "../../../model/parse/volume-removal.ts";
import type { Service } from "../../../model/service/service.ts";
import { asId } from "../../../model/shared/id.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { type MemoryCluster, put } from "./memory-cluster.ts";

const mebibyte = 2 ** 20;
const dayMs = 86_400_000;
/** Only the issuer "Example CA" is read from this certificate. */
const chain = `-----BEGIN CERTIFICATE-----
MIIBkzCCATmgAwIBAgIURy734KIXU9EscW/RnPJIJT26ydswCgYIKoZIzj0EAwIw
HzEQMA4GA1UECgwHRXhhbXBsZTELMAkGA1UEAwwCQ0EwHhcNMjYxMjI2MTgyODMx
WhcNMjYxMjI3MTgyODMxWjAfMRAwDgYDVQQKDAdFeGFtcGxlMQswCQYDVQQDDAJD
QTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIoAK2C/K8JppoDtK6rkUlLX6x9Y
l7cKN84hDEBzSrG+xoQiwhMhE4I8WEYWBkIQavAUrjvjcfp+a5ieORss2PyjUzBR
MB0GA1UdDgQWBBTx22qm91o54TRjOslfldJ8da6jyDAfBgNVHSMEGDAWgBTx22qm
91o54TRjOslfldJ8da6jyDAPBgNVHRMBAf8EBTADAQH/MAoGCCqGSM49BAMCA0gA
MEUCIQDkCRdzolLPbRPtl+aYaJhLM6ElJ82yfh0UDx77iVSDQgIgHXfbJwx8gnvf
d3ed2cJYEGCmxfjGTeQmpTSeRDVGBuQ=
-----END CERTIFICATE-----`;

/**
 * Adds the real commands, planner and backup state machine to an in-memory cluster, with the simulated nodes m1, w1 and
 * w2 and the backup target "offsite". Tasks and backup runs advance only through `simulation`.
 */
export class StorageCluster {
  readonly simulation = new Simulation();
  readonly rows = this.simulation.state;
  readonly removedVolumes: string[] = [];
  /** While this promise is pending, the nodes do not report volume sizes. */
  measurement: Promise<unknown> = Promise.resolve();

  constructor(cluster: MemoryCluster) {
    const { manager, node } = cluster.endpoint;
    const { simulation, rows } = this;
    const { leader } = simulation;
    node.rows = rows;
    manager.view = () => rows;
    manager.now = () => leader.now;
    cluster.endpoint.now = manager.now;
    // In these tests, only recoveries call `explain`, and a recovery ignores where the lost volumes were located.
    manager.explain = (service) =>
      explainService(rows, {
        ...service,
        spec: serviceSpec(service.spec.Name, ["skein.volume-affinity=off"], service.spec),
      });
    manager.submit = async (command) => simulation.run(command);
    manager.listSnapshots = async () => simulation.target.snapshots;
    manager.managerStates = () => new Map([[asId("m1"), { leader: true, reachable: true }]]);
    manager.queryClientOf = (id) =>
      rows.node(id)?.status.state === "ready"
        ? { supports: () => true, sendQuery: (topic, body) => this.#reply(id, topic, body) }
        : undefined;
    const { onApplied } = leader;
    leader.onApplied = (applied) => {
      onApplied(applied);
      for (const listener of node.commitListeners) listener(applied);
    };
  }

  async #reply(node: string, topic: string, body: unknown): Promise<unknown> {
    if (topic === moveProgressQuery.topic)
      return { bytes: 48 * mebibyte, pass: 1, passBytes: 48 * mebibyte, passDoneBytes: 12 * mebibyte };
    if (topic === volumeRemovalQuery.topic) return this.#remove(node, body as { name: string; isDryRun: boolean });
    await this.measurement;
    return [...this.simulation.node(node).volumes.keys()].map((name) => ({ name, bytes: 48 * mebibyte }));
  }

  #remove(node: string, { name, isDryRun }: { readonly name: string; readonly isDryRun: boolean }): readonly string[] {
    if (isDryRun) return [];
    this.simulation.node(node).volumes.delete(name);
    this.removedVolumes.push(name);
    this.simulation.settle();
    return [];
  }

  /** Creates the service `<stack>_db` on w1, with the volume `<stack>_data`. `options` are as in the planner's scenarios. */
  deploy(stack: string, ...options: readonly string[]): void {
    this.simulation.node("w1").volumes.set(`${stack}_data`, 1);
    this.simulation.settle();
    const defaults = [`volume=${stack}_data:/data`, `label=${stackLabel}:${stack}`];
    this.simulation.run({ kind: "createService", spec: serviceSpec(`${stack}_db`, [...defaults, ...options]) });
    this.simulation.settle();
  }

  service(name: string): Service {
    const service = this.rows.serviceByName(name);
    if (service === undefined) throw new Error(`service ${name} does not exist`);
    return service;
  }

  /** Makes a backup, lets an hour pass, and returns the backup's ID. */
  backUp(name: string): string {
    const { id = "" } = this.simulation.run({ kind: "backUpService", id: this.service(name).id });
    this.simulation.wait(3_600_000);
    return id;
  }

  /** Submits the steps that the leader would submit after the data has been copied. */
  finishMove(name: string, from: string, to: string): void {
    const { simulation } = this;
    simulation.run(moveCommand(this.simulation.state, this.service(name), ["stop"]));
    simulation.settle();
    for (const volume of findMove(simulation.state, this.service(name).id)?.volumes ?? [])
      simulation.node(to).volumes.set(volume, simulation.node(from).volumes.get(volume) ?? 0);
    simulation.run(moveCommand(this.simulation.state, this.service(name), ["commit"]));
    simulation.settle();
  }

  /** Deploys the service with a standby copy that is 40 seconds old. */
  deployWithStandby(stack: string, beforeCopy?: () => void): void {
    const { simulation, rows } = this;
    for (const { id: nodeId, description } of [...rows.nodes()]) {
      const upgraded = { ...assertPresent(description, "the node's description") };
      simulation.leader.observe({ kind: "nodeStatus", nodeId, state: "ready", message: "", description: upgraded });
    }
    this.deploy(stack, "skein.standby=1m");
    beforeCopy?.();
    simulation.run({ kind: "planStandbys" });
    const capturedAt = simulation.leader.now - 40_000;
    const event = { kind: "refreshed", attemptedAt: capturedAt, capturedAt, pausedMs: 200, targetFailures: 0 } as const;
    for (const { id } of [...rows.standbys()]) simulation.run({ kind: "noteStandby", standbyId: id, event });
  }

  /** Adds an image to the store, as after a push, and returns its digest. */
  addImage(tag: string, stack = ""): string {
    const { now } = this.simulation.leader;
    const id = `sha256:${createHash("sha256").update(tag).digest("hex")}`;
    const holders = [asId<"node">("w1"), asId<"node">("w2")];
    const mediaType = "application/vnd.oci.image.manifest.v1+json";
    const row: StoredImage = {
      id,
      meta: newMeta(now),
      mediaType,
      blobs: [{ digest: id, size: 30 * mebibyte, mediaType }],
      platforms: [{ os: "linux", architecture: "amd64" }],
      owners: [{ stack, tags: [tag], at: now }],
      targets: holders,
      holders,
    };
    this.write("image", row);
    return id;
  }

  /** Adds an ACME certificate that expires in this many days. */
  addCertificate(host: string, days: number, failure?: CertificateFailure): void {
    const { now } = this.simulation.leader;
    const notAfter = now + days * dayMs;
    const issued = { chain, key: "", notBefore: notAfter - 90 * dayMs, notAfter };
    const row = { id: `acme/${host}`, meta: newMeta(now), host, issuer: "acme", issued } as const;
    this.write("certificate", { ...row, ...(failure && { failure }) });
  }

  write<Table extends TableName>(table: Table, row: Rows[Table]): void {
    apply(this.rows, { index: this.rows.index + 1, nowMs: this.simulation.leader.now, changes: [put(table, row)] });
  }
}
