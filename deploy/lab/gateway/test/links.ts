/** Finds the links in the output of `npm start`, `lab links` or the container. Throws unless both are on loopback. */
export function parseLinks(output: string): { readonly example: URL; readonly dashboard: URL } {
  const find = (label: string): URL => {
    const link = new RegExp(`${label}: +(http://127\\.0\\.0\\.1:\\d+/\\S*)`).exec(output)?.[1];
    if (link === undefined) throw new Error(`no link for "${label}" in:\n${output}`);
    return new URL(link);
  };
  return { example: find("Example"), dashboard: find("Dashboard") };
}
