/** Masks the values that differ between runs: IDs, times, versions and task placement. */
export function maskOutput(output: string): string {
  const masked = output
    .replace(/^hello_web\.\d(?= failed)/gm, "TASK")
    .replace(/^warning: .*external DNS names.*\n/gm, "") // The lab has no nameserver.
    .replace(/\b([a-z0-9]{25}|[a-z0-9]{12}(?= +hello_web\.))\b/g, "ID")
    .replace(/(\d+|Less than a|About a) (second|minute)s? ago|\d{4}-\d\d-\d\dT[\d:.]+Z/gi, "TIME")
    .replace(/\d+\.\d+\.\d+\S* +(?=\d+\.\d+\.\d+$)/gm, "ENGINE ")
    .replace(/(busybox:latest +| on | to |^(?=m\d$))m\d/gm, "$1NODE")
    .replace(/ +/g, " ")
    .replace(/ $/gm, "");
  return `${masked.trim()}\n`;
}

/** Returns a pattern for the whole masked output, in which a line of three dots stands for any number of lines. */
export function toOutputPattern(documented: string): RegExp {
  const parts = maskOutput(documented).split(/^\.\.\.\n/m);
  return new RegExp(`^${parts.map((part) => part.replace(/[^\w\s]/g, "\\$&")).join("(?:[^\\n]*\\n)*")}$`);
}
