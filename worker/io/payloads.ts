import { existsSync } from "node:fs";
import { chmod, chown, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { SkeinError } from "../../base/error.ts";
import type { TaskId } from "../../base/id.ts";
import { isInMemory } from "../../base/io/is-in-memory.ts";
import { getContainerPath } from "../../model/service/container-file.ts";
import type { FileTarget } from "../../model/service/spec.ts";
import type { Assignments, TaskItem } from "../../model/task/assignment.ts";
import type { TemplateNode } from "../../model/template/context.ts";
import type { FileOwner } from "../engine/engine.ts";
import { type PayloadData, payloadData } from "../payload-data.ts";

export interface PayloadFile {
  readonly source: string;
  readonly target: string;
}

interface Wanted {
  readonly kind: "secret" | "config";
  readonly id: string;
  readonly name: string;
  readonly file: FileTarget;
}

export interface PayloadFolders {
  /** Must be on a tmpfs. */
  readonly secrets: string;
  readonly configs: string;
}

const hostRoot: FileOwner = { uid: 0, gid: 0 };

/** Writes secrets and configs as files for containers, in one directory per task. Secrets are stored only in memory. */
export class Payloads {
  readonly #folders: PayloadFolders;

  constructor({ secrets, configs }: PayloadFolders) {
    // Uses a subdirectory, so that Skein can safely delete everything in it.
    this.#folders = { secrets: join(secrets, "tasks"), configs: join(configs, "tasks") };
  }

  /**
   * Writes the secrets and configs that the task references. Throws NOT_FOUND while one of them has not been assigned,
   * and INVALID for a bad template. File owners are offset by `root`, the host UID and GID of root in the container.
   */
  async write(
    task: TaskItem,
    node: TemplateNode,
    assignments: Assignments,
    root: FileOwner = hostRoot,
  ): Promise<readonly PayloadFile[]> {
    // Reads everything before writing the first file, so that an error leaves no files behind.
    const wanted: (Wanted & PayloadData)[] = [];
    for (const one of wantedBy(task)) {
      wanted.push({ ...one, ...dataOf(one, task, node, assignments) });
      await setImmediate(); // Decoding a hundred large configs at once would delay heartbeats.
    }
    const files: PayloadFile[] = [];
    for (const [index, one] of wanted.entries()) {
      const folder = await this.#folderOf(one.isSecret ? "secret" : "config", task.id);
      const source = join(folder, `${index}-${one.id}`); // A task can mount the same secret twice with different modes.
      await writeFile(source, one.bytes, { mode: 0o600 });
      await chown(source, root.uid + Number(one.file.UID), root.gid + Number(one.file.GID));
      await chmod(source, one.file.Mode);
      files.push({ source, target: getContainerPath(one.kind, one.file) });
    }
    return files;
  }

  /** Writes the file that becomes the container's /etc/hosts, and returns its stable path. */
  async writeHosts(id: TaskId, text: string, remappedRoot?: FileOwner): Promise<string> {
    const path = join(await this.#folderOf("config", id), "hosts");
    await writeFile(path, text, { mode: 0o644 });
    if (remappedRoot !== undefined) await chown(path, remappedRoot.uid, remappedRoot.gid);
    return path;
  }

  /** Removes the task's files after its container has been removed. */
  async remove(id: TaskId): Promise<void> {
    const folders = Object.values(this.#folders).map((folder) => join(folder, id));
    // Most tasks have no files, and `rm` is much slower than an existence check.
    for (const folder of folders) if (existsSync(folder)) await rm(folder, { recursive: true, force: true });
  }

  /** Removes the files of all tasks that are not in `known`. */
  async keepOnly(known: ReadonlySet<string>): Promise<void> {
    for (const folder of Object.values(this.#folders)) {
      const there = await readdir(folder).catch(() => []); // The directory does not exist yet.
      for (const name of there) if (!known.has(name)) await rm(join(folder, name), { recursive: true, force: true });
    }
  }

  async #folderOf(kind: "secret" | "config", id: TaskId): Promise<string> {
    const root = kind === "secret" ? this.#folders.secrets : this.#folders.configs;
    await mkdir(root, { recursive: true, mode: 0o700 });
    if (kind === "secret" && !isInMemory(root)) {
      throw new SkeinError("PRECONDITION", { reason: `secrets require a tmpfs, but ${root} is not on one` });
    }
    const folder = join(root, id);
    await mkdir(folder, { recursive: true, mode: 0o755 });
    return folder;
  }
}

/** Whether the assignments contain all secrets and configs that the task's container mounts. */
export function hasPayloads(task: TaskItem, assignments: Assignments): boolean {
  return wantedBy(task).every(({ kind, id }) => assignments.has(`${kind}/${id}`));
}

function wantedBy(task: TaskItem): readonly Wanted[] {
  const { Secrets = [], Configs = [] } = task.spec.ContainerSpec;
  const secrets = Secrets.map(({ File, SecretID, SecretName }) => ({
    ...({ kind: "secret", id: SecretID, name: SecretName, file: File } as const),
  }));
  const configs = Configs.flatMap(({ File, ConfigID, ConfigName }) =>
    File === undefined ? [] : [{ kind: "config", id: ConfigID, name: ConfigName, file: File } as const],
  );
  return [...secrets, ...configs];
}

function dataOf(wanted: Wanted, task: TaskItem, node: TemplateNode, assignments: Assignments): PayloadData {
  const item = assignments.get(`${wanted.kind}/${wanted.id}`);
  if (item?.kind !== "secret" && item?.kind !== "config") {
    throw new SkeinError("NOT_FOUND", { kind: wanted.kind, name: wanted.name });
  }
  return payloadData(item, task, node, assignments);
}
