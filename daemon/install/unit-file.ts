import { SkeinError } from "../../model/shared/error.ts";

export interface Installation {
  /** The absolute path of the `skeind` script. */
  readonly program: string;
  /**
   * The directory of the Node.js binary. Set only if Node.js is not bundled, because systemd's default PATH may not
   * contain that directory.
   */
  readonly nodeDirectory?: string;
}

const packagedProgram = "/usr/bin/skeind";
export const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const header = '# Written by "skeind --install-systemd", which overwrites changes. Use "systemctl edit" instead.\n';

/** Adapts a unit file from deploy/systemd to an installation outside /usr/bin. */
export function renderUnit(template: string, { program, nodeDirectory }: Installation): string {
  const path = escapePath(program);
  const environment =
    nodeDirectory === undefined ? "" : `Environment="PATH=${escapePath(nodeDirectory)}:${systemPath}"\n`;
  const unit = template
    .replace(`ConditionFileIsExecutable=${packagedProgram}`, () => `ConditionFileIsExecutable=${path}`)
    .replace(`ExecStart=${packagedProgram}`, () => `${environment}ExecStart="${path}"`)
    .replace(/^Documentation=man:.*\n/m, ""); // The Documentation= line is removed because npm does not install manual pages.
  return header + unit;
}

/**
 * Escapes a path for a unit file. systemd expands specifiers such as %h, and rejects executable paths that contain
 * quotes, backslashes or control characters.
 */
function escapePath(path: string): string {
  if (/["'\\\p{Cc}]/u.test(path)) {
    throw new SkeinError("BAD_REQUEST", {
      reason: `systemd cannot run executables from ${JSON.stringify(path)}: install into a path without quotes, backslashes or control characters`,
    });
  }
  return path.replaceAll("%", "%%");
}
