import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { type Certificate, createCertificate, readCertificate } from "../../../raft/bench/certificate.ts";
import { dial, put } from "../../../raft/bench/put.ts";
import { RaftSystem } from "../../../raft/bench/raft-system.ts";
import type { RunScope } from "../../../raft/test/run-scope.ts";
import { RestClient } from "../rest-client.ts";
import { getSocket } from "./floor-front.ts";
import { createsPerSecond } from "./measures.ts";
import type { Line } from "./table.ts";

const clients = 32;
const joiningAtOnce = 64;
const connectionsPerJoin = 2;

/**
 * Measures the baseline without a control plane: the same clients send the same requests, and three Raft members commit
 * the requests to disk. The baseline shows how much of the total cost is due to the host, HTTP, gRPC, TLS and Raft.
 */
export async function measureFloor(runScope: RunScope, add: (line: Line) => void): Promise<void> {
  const certificate = createCertificate(runScope.directory);
  const front = fileURLToPath(new URL("./floor-front.ts", import.meta.url));
  const system = await RaftSystem.start({ name: "floor", encrypted: true, scope: runScope, certificate, front });
  const { setup } = await system.waitForLeader();
  const rest = new RestClient(getSocket(setup.directory), clients);
  await createsPerSecond({ rest }, clients, 4_000);
  const { perSecond } = await createsPerSecond({ rest }, clients, 8_000);
  await rest.close();
  add({ what: "creates, 32 clients", value: perSecond, unit: "/s", known: "create 32" });
  await joinsPerSecond(system, certificate, 200);
  const joins = await joinsPerSecond(system, certificate, 400);
  add({ what: "workers joined", value: joins, unit: "/s", known: "join" });
  await system.close();
}

/**
 * Simulates only the network traffic of a node join: two mutual TLS connections, each of which commits one Raft entry.
 */
async function joinsPerSecond(system: RaftSystem, certificate: Certificate, count: number): Promise<number> {
  const address = await system.leader();
  const read = readCertificate(certificate);
  const entry = randomBytes(entryBytes);
  let left = count * connectionsPerJoin;
  const joiner = async (): Promise<void> => {
    while (left > 0) {
      left -= 1;
      const connection = dial(address, read);
      await put(connection, system.path, entry, deadlineMs);
      connection.close();
    }
  };
  const started = performance.now();
  await Promise.all(Array.from({ length: joiningAtOnce }, joiner));
  return count / ((performance.now() - started) / 1000);
}

const entryBytes = 500;
const deadlineMs = 30_000;
