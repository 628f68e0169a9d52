import { getErrorMessage } from "../base/error.ts";

export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];
type LogFields = Readonly<Record<string, unknown>>;

/** Writes structured logs as one JSON object per line. */
export interface Logger {
  write(level: LogLevel, message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
}

export interface LoggerOptions {
  readonly level: LogLevel;
  readonly now: () => number;
  readonly print: (line: string) => void;
}

export function createLogger({ level, now, print }: LoggerOptions): Logger {
  const minimumLevel = logLevels.indexOf(level);
  const write = (messageLevel: LogLevel, message: string, fields: LogFields = {}): void => {
    if (logLevels.indexOf(messageLevel) < minimumLevel) return;
    print(
      `${JSON.stringify({ time: new Date(now()).toISOString(), level: messageLevel, message, ...fields }, replaceErrors)}\n`,
    );
  };
  return {
    write,
    debug: (message, fields) => write("debug", message, fields),
    info: (message, fields) => write("info", message, fields),
    warn: (message, fields) => write("warn", message, fields),
    error: (message, fields) => write("error", message, fields),
  };
}

/** Replaces Error objects with their message, because JSON.stringify renders an Error as {}. */
function replaceErrors(_: string, value: unknown): unknown {
  return value instanceof Error ? getErrorMessage(value) : value;
}
