import { hash } from "node:crypto";
import { gunzipSync } from "node:zlib";

/* A Debian package is an ar archive with two tar archives: one for the control files, and one for the data. */

type Files = ReadonlyMap<string, Buffer>;

/**
 * Returns the control files of a package. Throws if the data does not match the control file md5sums, because the build
 * ID would then be that of another package.
 */
export function readControlFiles(content: Buffer): Files {
  const members = readArMembers(content);
  const files = new Map(readTarEntries(members, "control.tar"));
  const checksums = new Set(readTarEntries(members, "data.tar").map(([, data]) => hash("md5", data)));
  for (const [, checksum = "", name] of String(files.get("md5sums") ?? "").matchAll(/^([0-9a-f]{32}) +(.+)$/gm)) {
    if (!checksums.has(checksum))
      throw new Error(`${name} does not match its entry in md5sums. Download or build the package again`);
  }
  return files;
}

function readArMembers(content: Buffer): Files {
  if (content.toString("latin1", 0, 8) !== "!<arch>\n") throw new Error("it is not a Debian package");
  const members = new Map<string, Buffer>();
  for (let position = 8; position < content.length; ) {
    const size = Number.parseInt(content.toString("latin1", position + 48, position + 58), 10);
    const end = position + 60 + size;
    if (!(size >= 0 && end <= content.length)) throw new Error("the file is truncated");
    members.set(
      content.toString("latin1", position, position + 16).replace(/\/? *$/, ""),
      content.subarray(position + 60, end),
    );
    position = end + (size % 2);
  }
  return members;
}

/** Returns the name and content of each entry. Only names of up to 100 bytes are complete. */
function readTarEntries(members: Files, member: string): readonly (readonly [string, Buffer])[] {
  const damageMessage = `${member} is damaged. Download or build the package again`;
  const compressed = members.get(`${member}.gz`);
  let archive: Buffer | undefined;
  try {
    archive = compressed === undefined ? members.get(member) : gunzipSync(compressed);
  } catch (cause) {
    throw new Error(damageMessage, { cause });
  }
  if (archive === undefined) throw new Error("it was not built by `npm run package`");
  const entries: [string, Buffer][] = [];
  for (let position = 0; position < archive.length && archive[position] !== 0; ) {
    const [name = ""] = archive.toString("latin1", position, position + 100).split("\0");
    const size = Number.parseInt(archive.toString("latin1", position + 124, position + 136), 8);
    if (!(size >= 0)) throw new Error(damageMessage);
    entries.push([name.replace(/^\.\//, ""), archive.subarray(position + 512, position + 512 + size)]);
    position += 512 + Math.ceil(size / 512) * 512;
  }
  return entries;
}
