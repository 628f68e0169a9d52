import { count, flag, keepZero, list, objectSchema, text } from "./schema.ts";

export const runRequestSchema = objectSchema(
  {
    /** Replaces the service's command. */
    Args: list(text),
    /** An empty list clears the entrypoint. */
    Entrypoint: keepZero(list(text)),
    Env: list(text),
    User: text,
    TTY: flag,
    OpenStdin: flag,
    Detach: flag,
    /** The replica whose volumes the task mounts. */
    Slot: count,
  },
  { defaults: {} },
);
