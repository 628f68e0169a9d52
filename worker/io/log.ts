/** The worker's logger. The daemon formats the entries. */
export type Log = (
  level: "debug" | "info" | "warn" | "error",
  text: string,
  details?: Readonly<Record<string, string | number>>,
) => void;
