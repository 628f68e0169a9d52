import { ApiError } from "../client/api/api.ts";
import { type GateUser, sendThroughGate } from "../client/api/gate.ts";
import { escapeLine } from "../client/text/escape.ts";
import type { Context } from "./command.ts";
import { confirmDataLoss } from "./confirm.ts";

/** Answers the leader's gate for every write of a command: with --yes, or with a prompt. A script gets the refusal. */
export function withGate(context: Context, yes: boolean): Context {
  const { api } = context;
  const user: GateUser = {
    getLosses: (error) => (error instanceof ApiError && process.stdin.isTTY ? error.losses : []),
    confirm: (losses) =>
      confirmDataLoss(context, {
        yes,
        summary: losses.map(({ Message }) => `loss: ${escapeLine(Message)}`).join("\n"),
      }),
    accepted: yes ? "all" : [],
  };
  const send = <Result>(write: (accept: string | undefined) => Promise<Result>): Promise<Result> =>
    sendThroughGate(write, user);
  return {
    ...context,
    api: {
      ...api,
      post: (path, options) => send((accept) => api.post(path, { ...options, query: { accept, ...options?.query } })),
      delete: (path, query) => send((accept) => api.delete(path, { accept, ...query })),
    },
  };
}
