import { ApiError, type Query } from "../client/api/api.ts";
import { CliError } from "../client/error.ts";
import { escapeLine } from "../client/text/escape.ts";
import { everyLoss, joinLossNames, type Loss } from "../model/cluster/loss.ts";
import type { Context } from "./command.ts";
import { confirm } from "./confirm.ts";

/**
 * Answers the leader's gate for every write of a command. --yes accepts all losses. On a terminal, a refused write is
 * repeated with the losses that the user has seen and accepted. In a script, the refusal is the command's error.
 */
export function withGate(context: Context, yes: boolean): Context {
  const { api } = context;
  const accepted: Loss[] = [];
  const send = async <Result>(write: (query: Query) => Promise<Result>): Promise<Result> => {
    for (;;) {
      try {
        return await write(
          yes ? { accept: everyLoss } : accepted.length > 0 ? { accept: joinLossNames(accepted) } : {},
        );
      } catch (error) {
        if (!(error instanceof ApiError) || error.losses.length === 0 || !process.stdin.isTTY) throw error;
        for (const { Message } of error.losses) context.terminal.warn(`loss: ${escapeLine(Message)}\n`);
        if (!(await confirm(context))) throw new CliError("Canceled. Nothing was changed.");
        accepted.push(...error.losses);
      }
    }
  };
  return {
    ...context,
    api: {
      ...api,
      post: (path, options) => send((query) => api.post(path, { ...options, query: { ...options?.query, ...query } })),
      delete: (path, own) => send((query) => api.delete(path, { ...own, ...query })),
    },
  };
}
