/** The supported CPU architectures, with their names in Node.js, Debian and RPM. */
export const architectures = [
  { node: "x64", deb: "amd64", rpm: "x86_64" },
  { node: "arm64", deb: "arm64", rpm: "aarch64" },
] as const;

export type Architecture = (typeof architectures)[number];

/** Looks up an architecture by its Node.js, Debian or RPM name. */
export function parseArchitecture(name: string): Architecture {
  const found = architectures.find((names) => Object.values<string>(names).includes(name));
  if (found === undefined) throw new Error(`unsupported architecture "${name}": use --arch amd64 or --arch arm64`);
  return found;
}
