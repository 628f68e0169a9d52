import fastify from "fastify";
import type { RaftNode } from "../../../raft/io/types.ts";

/**
 * Accepts requests to create a service, as the Docker API does, and commits them through Raft. Does no validation,
 * planning or storage.
 */
export async function open(node: RaftNode, directory: string): Promise<void> {
  const app = fastify();
  let created = 0;
  let waiting: unknown[] = [];
  let next: Promise<unknown> | undefined;
  let current: Promise<unknown> = Promise.resolve();
  /** Requests that arrive while an entry is in flight are batched into the next entry, as on a real leader. */
  const commit = (request: unknown): Promise<unknown> => {
    waiting.push(request);
    next ??= current.then(() => {
      const entry = Buffer.from(JSON.stringify(waiting));
      waiting = [];
      next = undefined;
      current = node.propose(entry);
      return current;
    });
    return next;
  };
  app.post("/services/create", async (request, reply) => {
    await commit(request.body);
    created += 1;
    return reply.code(201).send({ ID: `service-${created}` });
  });
  await app.listen({ path: getSocket(directory) });
}

export function getSocket(directory: string): string {
  return `${directory}.sock`;
}
