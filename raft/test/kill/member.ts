import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { NotLeaderError, RaftError } from "../../io/errors.ts";
import { addRaftService, startRaft } from "../../io/raft-node.ts";
import type { PeerCall, RaftNode } from "../../io/types.ts";
import { callName, commonName, readCertificates } from "./certificates.ts";
import { KeyValue } from "./key-value.ts";
import type { Command, CommandEnvelope, MemberMessage, MemberOptions, Response } from "./protocol.ts";

/*
 * Runs one member in a separate process. The test may kill it at any time and restart it with the same command line:
 * node member.ts '{"id":1,"listen":…}'.
 */

// The cast is safe because only MemberProcess runs this file.
const options = JSON.parse(process.argv[2] ?? "") as MemberOptions;
const { id, address, directory } = options;
const { authority, key, certificate } = readCertificates(join(dirname(directory), "certificates"), id);
const keyValue = new KeyValue();

const node = await startRaft({
  id,
  address,
  directory,
  encryptionKey: createHash("sha256").update(`member ${id}`).digest(),
  ...(id === 1 ? { bootstrap: [{ id, address, learner: false }] } : {}),
  stateMachine: keyValue,
  channelCredentials: () => grpc.credentials.createSsl(authority, key, certificate),
  peerName: (to) => callName(id, to),
  authorize,
  leaseReads: options.leaseReads,
  tickMs: 50,
  // Use small limits, so that the member frequently starts new segments, removes old segments, and takes and sends
  // snapshots.
  segmentBytes: 32 * 1024,
  snapshotEntries: 150,
  keepEntries: 20,
  log: (level, message, fields) => {
    if (level !== "debug") console.error(new Date().toISOString(), level, message, JSON.stringify(fields));
  },
  onFatal: (error) => {
    throw error;
  },
});
await serve(node);

function authorize(call: PeerCall, from: number): void {
  const name = call.getAuthContext().sslPeerCertificate?.subject.CN;
  if (name !== commonName(from)) throw new Error(`the certificate belongs to ${String(name)}, not to member ${from}`);
}

async function serve(raftNode: RaftNode): Promise<void> {
  const server = new grpc.Server();
  addRaftService(server, () => raftNode);
  const pair = { private_key: key, cert_chain: certificate };
  const credentials = grpc.ServerCredentials.createSsl(authority, [pair], true);
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(options.listen, credentials, (error) => (error === null ? resolve() : reject(error)));
  });
  const report = (): void => {
    const { term, role, leaderId } = raftNode.status();
    sendToParent({ kind: "status", term, leads: role === "leader", leaderId });
  };
  raftNode.on("status", report);
  process.on("message", (envelope: CommandEnvelope) => {
    handleCommand(raftNode, envelope.command).then(
      (response) => sendToParent({ kind: "response", number: envelope.number, response }),
      (error: unknown) => sendToParent({ kind: "response", number: envelope.number, response: toErrorResponse(error) }),
    );
  });
  // The test process has exited.
  process.on("disconnect", () => process.exit());
  report();
  sendToParent({ kind: "ready" });
}

async function handleCommand(raftNode: RaftNode, command: Command): Promise<Response> {
  switch (command.kind) {
    case "request": {
      const { request } = command;
      if (request.kind === "read") {
        await raftNode.readIndex({ consistency: request.consistency });
        return { kind: "done", result: keyValue.read(request.key) };
      }
      await raftNode.propose(Buffer.from(JSON.stringify(request)));
      return { kind: "done" };
    }
    case "add":
      await raftNode.addMember({ id: command.id, address: command.address });
      return { kind: "done" };
    case "remove":
      await raftNode.removeMember(command.id);
      return { kind: "done" };
    case "replace": {
      const { address: at, departing } = command;
      await raftNode.changeMembers([
        { kind: "add", id: command.id, address: at },
        { kind: "remove", id: departing },
      ]);
      return { kind: "done" };
    }
    case "dump": {
      const { appliedIndex, members } = raftNode.status();
      return {
        kind: "done",
        dump: { appliedIndex, members: members.map((member) => member.id), values: keyValue.all() },
      };
    }
  }
}

function toErrorResponse(error: unknown): Response {
  if (!(error instanceof RaftError)) throw error;
  return { kind: "refused", code: error.code, leaderId: error instanceof NotLeaderError ? error.leaderId : 0 };
}

function sendToParent(message: MemberMessage): void {
  process.send?.(message);
}
