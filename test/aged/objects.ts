import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { FakeEngine } from "../../manager/api/test/fake-engine.ts";
import type { TestNode } from "../cluster/harness/cluster.ts";

/** Creates an object through the API and returns its ID. */
export async function create(manager: TestNode, kind: string, spec: object): Promise<string> {
  const { status, body } = await manager.request("POST", `/${kind}/create`, spec);
  assert.equal(status, 201, `POST /${kind}/create: ${JSON.stringify(body)}`);
  return body.ID ?? body.Id;
}

export function createData(
  manager: TestNode,
  kind: "secrets" | "configs",
  Name: string,
  bytes: number,
): Promise<string> {
  return create(manager, kind, { Name, Data: randomBytes(bytes).toString("base64") });
}

/**
 * Creates 100 networks and 300 services. Each service has a different spec and 10 tasks. The tasks stay pending, so
 * they add to the cluster state without needing 3,000 containers.
 */
export async function createServices(manager: TestNode, prefix: string): Promise<void> {
  // Start a fake engine, because a node checks its Docker Engine for a name conflict before it creates a network.
  const engine = new FakeEngine();
  await engine.listen(manager.engineSocket);
  for (let network = 0; network < 100; network += 1) {
    const Target = await create(manager, "networks", { Name: `${prefix}-${network}`, Driver: "overlay" });
    for (const role of ["web", "api", "queue"]) {
      const Name = `${prefix}-${network}-${role}`;
      await create(manager, "services", {
        Name,
        Mode: { Replicated: { Replicas: 10 } },
        TaskTemplate: {
          ContainerSpec: { Image: `registry.example/${Name}:1`, Env: [`GREETING=Grüße von ${Name}`] },
          Networks: [{ Target }],
          Placement: { Constraints: ["node.labels.pool==absent"] },
        },
      });
    }
  }
  await engine.close();
}
