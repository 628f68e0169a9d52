import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createRoot, signNode } from "../../manager/ca/io/certificate.ts";
import { readRequestKey } from "../../manager/ca/io/request.ts";
import { getNodeValidity } from "../../manager/ca/renewal.ts";
import { ManagerListener } from "../../manager/io/rpc/listener.ts";
import { Trust } from "../../manager/io/rpc/trust.ts";
import type { Role } from "../../model/node/node.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { authority } from "../../proto/rpc.ts";
import { freePort } from "../../test/cluster/harness/cluster.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import { createLogger } from "../log.ts";
import type { Identity } from "../state/identity.ts";
import { Member } from "./member.ts";

const root = createRoot(realClock.now(), realRandom);
const clusterId = asId<"cluster">("c1");

async function createIdentity(id: string, role: Role, address: string): Promise<Identity> {
  const subject = { nodeId: asId<"node">(id), clusterId, role };
  const own = await signOwnCertificate(
    subject,
    { rootCa: root, spec: defaultSwarmSpec },
    { clock: realClock, random: realRandom },
  );
  return {
    ...subject,
    ...own,
    advertiseAddress: address,
    listenAddress: address,
    dataPathAddress: "",
    managers: [address],
  };
}

test("does not lose a role change that arrives during a certificate request", async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const stateDir = mkdtempSync(join(tmpdir(), "skein-role-"));
  let assignRole: (role: Role) => void = () => undefined;
  let requestCount = 0;
  const secondRequest = Promise.withResolvers<void>();
  const server = new grpc.Server();
  server.addService(
    { issue: authority.issue },
    {
      issue: (call: grpc.ServerUnaryCall<{ request: string }, object>, reply: grpc.sendUnaryData<object>) => {
        requestCount += 1;
        if (requestCount === 1) assignRole("manager");
        else secondRequest.resolve();
        const who = { nodeId: asId<"node">("w1"), clusterId, role: "worker" } as const;
        const subject = {
          ...who,
          publicKey: readRequestKey(call.request.request),
          validity: getNodeValidity(realClock.now(), 0),
        };
        const certificate = signNode(root, subject, realRandom);
        reply(null, { ...who, certificate, rootCertificate: root.certificate, managers: [] });
      },
    },
  );
  const listener = await ManagerListener.open(
    address,
    new Trust(await createIdentity("m1", "manager", address)),
    () => server,
  );
  const member = new Member(await createIdentity("w1", "worker", address), {
    stateDir,
    clock: realClock,
    random: realRandom,
    log: createLogger({ level: "error", now: realClock.now, print: () => undefined }),
    startWorker: ({ onDesiredRole }) => {
      assignRole = onDesiredRole;
      const noop = () => Promise.resolve();
      const noTask = () => Promise.reject(new Error("this fake has no containers"));
      return Promise.resolve({
        managers: () => [],
        attachedTask: noTask,
        attachmentOf: noTask,
        reportContainer: noTask,
        hostPorts: () => new Map(),
        usedVolumes: () => [],
        keepBlobCopy: (source) => source,
        switchLeader: () => undefined,
        stop: noop,
        leave: noop,
      });
    },
    handle: () => Promise.reject(new Error("unexpected request")),
    onFatal: () => undefined,
  });
  try {
    await member.run();
    assignRole("manager");
    await secondRequest.promise;
  } finally {
    await member.stop();
    listener.close();
    rmSync(stateDir, { recursive: true });
  }
  expect(requestCount).toBe(2);
});
