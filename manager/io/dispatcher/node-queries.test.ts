import { expect, test } from "vitest";
import type { Topics } from "../../../model/node/query.ts";
import { limits } from "../../../model/shared/limit.ts";
import { handleLeaderRequest } from "../../../worker/io/session/reply.ts";
import { NodeQueryClient } from "./node-queries.ts";

const { signal } = new AbortController();

function connected(topics: Topics): NodeQueryClient {
  const queryClient: NodeQueryClient = new NodeQueryClient((question) => {
    void handleLeaderRequest(question, topics).then((reply) => queryClient.handleReply(reply));
  });
  queryClient.open(Object.keys(topics));
  return queryClient;
}

test("matches each reply to its query, regardless of order", async () => {
  const late = Promise.withResolvers<string>();
  const queryClient = connected({ slow: () => late.promise, echo: async (body) => body });
  const slow = queryClient.sendQuery("slow", {}, signal);
  expect(await queryClient.sendQuery("echo", [1], signal)).toEqual([1]);
  late.resolve("at last");
  expect(await slow).toBe("at last");
});

test("rejects a query when the node cannot respond to it", async () => {
  const queryClient = connected({
    broken: () => Promise.reject(new Error("no disk")),
    silent: () => new Promise(() => undefined),
  });
  await expect(queryClient.sendQuery("broken", {}, signal)).rejects.toThrow("no disk");
  await expect(queryClient.sendQuery("news", {}, signal)).rejects.toThrow("upgrade skeind on that node");
  const requested = queryClient.sendQuery("silent", {}, signal);
  queryClient.close();
  await expect(requested).rejects.toThrow("no longer reachable");
});

test("returns an error for a reply that exceeds the message size limit", async () => {
  const queryClient = connected({ large: async () => "x".repeat(limits.workerMessageBytesMax) });
  await expect(queryClient.sendQuery("large", {}, signal).then(() => "sent")).rejects.toThrow("too large");
});
