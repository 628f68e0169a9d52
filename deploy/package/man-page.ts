export interface Program {
  readonly name: string;
  readonly summary: string;
  /** The command's --help output. */
  readonly help: string;
}

/** A manual page that contains the output of --help. */
export function formatManPage({ name, summary, help }: Program): string {
  return `.TH ${name.toUpperCase()} 1
.SH NAME
${name} \\- ${summary}
.SH DESCRIPTION
.nf
${help.trimEnd().split("\n").map(escapeRoff).join("\n")}
.fi
`;
}

/** Escapes a line for roff, which treats a leading period or apostrophe as a command. */
function escapeRoff(line: string): string {
  return line
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replace(/^(?=[.'])/, "\\&");
}
