const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** Formats bytes as "512 B" or "1.5 MiB". */
export function formatBytes(count: number): string {
  const power = count < 1 ? 0 : Math.min(Math.floor(Math.log2(count) / 10), units.length - 1);
  const number = count / 1_024 ** power;
  return `${Number(number.toFixed(power > 0 && number < 100 ? 1 : 0))} ${units[power]}`;
}

/** Formats a fraction as "0.4 %" or "150 %". */
export function formatPercent(fraction: number): string {
  return `${Number((fraction * 100).toFixed(fraction < 0.1 ? 1 : 0))} %`;
}
