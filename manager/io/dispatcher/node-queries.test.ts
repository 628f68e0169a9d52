import { expect, test } from "vitest";
import { limits } from "../../../base/limit.ts";
import { replyTo, type Topics } from "../../../worker/io/session/reply.ts";
import { NodeQueryClient } from "./node-queries.ts";

const { signal } = new AbortController();

function connected(topics: Topics): NodeQueryClient {
  const questions: NodeQueryClient = new NodeQueryClient((question) => {
    void replyTo(question, topics).then((reply) => questions.handleReply(reply));
  });
  questions.open(Object.keys(topics));
  return questions;
}

test("matches each reply to its query, regardless of order", async () => {
  const late = Promise.withResolvers<string>();
  const questions = connected({ slow: () => late.promise, echo: async (body) => body });
  const slow = questions.ask("slow", {}, signal);
  expect(await questions.ask("echo", [1], signal)).toEqual([1]);
  late.resolve("at last");
  expect(await slow).toBe("at last");
});

test("rejects a query when the node cannot respond to it", async () => {
  const questions = connected({
    broken: () => Promise.reject(new Error("no disk")),
    silent: () => new Promise(() => undefined),
  });
  await expect(questions.ask("broken", {}, signal)).rejects.toThrow("no disk");
  await expect(questions.ask("news", {}, signal)).rejects.toThrow("upgrade skeind on that node");
  const requested = questions.ask("silent", {}, signal);
  questions.close();
  await expect(requested).rejects.toThrow("no longer reachable");
});

test("returns an error for a reply that exceeds the message size limit", async () => {
  const questions = connected({ large: async () => "x".repeat(limits.workerMessageBytesMax) });
  await expect(questions.ask("large", {}, signal).then(() => "sent")).rejects.toThrow("too large");
});
