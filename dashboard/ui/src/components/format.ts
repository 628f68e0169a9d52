/** Formats a time span as "3 min", "2 h" or "5 days". A negative span is the time that is left. */
export function formatTimeSpan(ms: number): string {
  const seconds = Math.abs(ms) / 1_000;
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${(ms < 0 ? Math.round : Math.floor)(seconds / 3_600)} h`;
  // Round to hours first, as the CLI does, so that a period of three days that has just begun is not shown as two.
  return `${Math.floor(Math.round(seconds / 3_600) / 24)} days`;
}

/** Formats an RFC 3339 time in the browser's locale and time zone. */
export function formatDateTime(at: string): string {
  return new Date(at).toLocaleString(undefined, { dateStyle: "medium", timeStyle: "medium" });
}

/** Formats bytes as MiB or GiB. */
export function formatMemory(bytes: number): string {
  const gib = bytes / 2 ** 30;
  return gib >= 1 ? `${Number(gib.toFixed(gib < 10 ? 1 : 0))} GiB` : `${Math.round(bytes / 2 ** 20)} MiB`;
}

export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Formats labels as "a=1, b=2". */
export function formatLabels(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(", ");
}

/** Strips the stack prefix: "shop_web" becomes "web" in the stack shop. */
export function stripStackPrefix(name: string, stack: string): string {
  return stack !== "" && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
}

/** Quotes a shell argument, because names are untrusted and users paste these commands into a shell. */
export function quoteShellArgument(text: string): string {
  return /^[\w.,:=@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** Shortens the image digests in a string to seven characters. */
export function shortenDigests(text: string): string {
  return text.replace(/@sha256:([0-9a-f]{7})[0-9a-f]+/g, "@$1");
}

const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** Formats bytes as "512 B" or "1.5 MiB". */
export function formatBytes(count: number): string {
  const power = count < 1 ? 0 : Math.min(Math.floor(Math.log2(count) / 10), units.length - 1);
  const number = count / 1_024 ** power;
  return `${Number(number.toFixed(power > 0 && number < 100 ? 1 : 0))} ${units[power]}`;
}

/** Formats a fraction as "0.4%" or "150%". */
export function formatPercent(fraction: number): string {
  return `${Number((fraction * 100).toFixed(fraction < 0.1 ? 1 : 0))}%`;
}
