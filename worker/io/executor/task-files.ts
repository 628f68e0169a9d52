import { chmodSync, existsSync, readdirSync, statSync, truncateSync } from "node:fs";
import { chmod, chown, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { isInMemory } from "../../../base/io/is-in-memory.ts";
import { getContainerPath } from "../../../model/service/container-file.ts";
import type { FileTarget } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { Assignments, TaskItem } from "../../../model/task/assignment.ts";
import type { TemplateNode } from "../../../model/template/context.ts";
import type { FileOwner } from "../../engine/engine.ts";
import { type FileContent, renderContent } from "../../file-content.ts";

export interface MountedFile {
  readonly source: string;
  readonly target: string;
}

interface FileReference {
  readonly kind: "secret" | "config";
  readonly id: string;
  readonly name: string;
  readonly file: FileTarget;
}

export interface TaskFileDirectories {
  /** The directory for secrets. It must be on a tmpfs. */
  readonly secrets: string;
  readonly configs: string;
}

const rootOwner: FileOwner = { uid: 0, gid: 0 };

/** Writes secrets and configs as files for containers, in one directory per task. Secrets are stored only in memory. */
export class TaskFiles {
  readonly #directories: TaskFileDirectories;

  constructor({ secrets, configs }: TaskFileDirectories) {
    // Use a subdirectory, so that Skein can safely delete everything in it.
    this.#directories = { secrets: join(secrets, "tasks"), configs: join(configs, "tasks") };
  }

  /**
   * Writes the secrets and configs that the task references. Throws NOT_FOUND if the node has not received a secret or
   * config yet, and INVALID if a template is invalid. `root` holds the host UID and GID of the container's root user.
   * These IDs are added as offsets to each file's configured UID and GID.
   */
  async write(
    task: TaskItem,
    node: TemplateNode,
    assignments: Assignments,
    root: FileOwner = rootOwner,
  ): Promise<readonly MountedFile[]> {
    // Reads everything before writing the first file, so that an error leaves no files behind.
    const referencedFiles: (FileReference & FileContent)[] = [];
    for (const reference of listReferences(task)) {
      referencedFiles.push({ ...reference, ...getFileContent(reference, task, node, assignments) });
      await setImmediate(); // Yield to the event loop, because decoding a hundred large configs at once would delay heartbeats.
    }
    const files: MountedFile[] = [];
    for (const [index, reference] of referencedFiles.entries()) {
      const directory = await this.#ensureDirectory(reference.isSecret ? "secret" : "config", task.id);
      const source = join(directory, `${index}-${reference.id}`); // The file name includes the index, because a task can mount the same secret twice with different modes.
      await writeFile(source, reference.bytes, { mode: 0o600 });
      await chown(source, root.uid + Number(reference.file.UID), root.gid + Number(reference.file.GID));
      await chmod(source, reference.file.Mode);
      files.push({ source, target: getContainerPath(reference.kind, reference.file) });
    }
    return files;
  }

  /**
   * Writes the file that is mounted as the container's /etc/hosts, and returns its path. The path is always the same
   * for a given task.
   */
  async writeHosts(id: TaskId, text: string, remappedRoot?: FileOwner): Promise<string> {
    const path = join(await this.#ensureDirectory("config", id), "hosts");
    await writeFile(path, text, { mode: 0o644 });
    if (remappedRoot !== undefined) await chown(path, remappedRoot.uid, remappedRoot.gid);
    return path;
  }

  /** Whether the task has secret files that no longer exist, as after a reboot. */
  hasLostSecrets({ id, spec }: TaskItem): boolean {
    return (spec.ContainerSpec.Secrets ?? []).length > 0 && !existsSync(join(this.#directories.secrets, id));
  }

  /** Whether any secret file of the task has content. */
  hasSecrets({ id, spec }: TaskItem): boolean {
    const hasReferences = (spec.ContainerSpec.Secrets ?? []).length > 0;
    return (
      hasReferences &&
      this.#listSecretFiles(id).some((file) => (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0)
    );
  }

  /** The empty files stay, because `docker cp` fails for a container if the source of one of its mounts is missing. */
  eraseSecrets(id: TaskId): void {
    for (const file of this.#listSecretFiles(id)) {
      chmodSync(file, 0o600);
      truncateSync(file);
    }
  }

  #listSecretFiles(id: TaskId): readonly string[] {
    const directory = join(this.#directories.secrets, id);
    const entries = existsSync(directory) ? readdirSync(directory, { withFileTypes: true }) : [];
    return entries.filter((entry) => entry.isFile()).map(({ name }) => join(directory, name));
  }

  /** Removes the task's files after its container has been removed. */
  async remove(id: TaskId): Promise<void> {
    const directories = Object.values(this.#directories).map((directory) => join(directory, id));
    // Most tasks have no files, and `rm` is much slower than an existence check.
    for (const directory of directories)
      if (existsSync(directory)) await rm(directory, { recursive: true, force: true });
  }

  /** Removes the files of all tasks that are not in `known`. */
  async removeAllExcept(known: ReadonlySet<string>): Promise<void> {
    for (const directory of Object.values(this.#directories)) {
      const names = await readdir(directory).catch(() => []); // The directory does not exist yet.
      for (const name of names) if (!known.has(name)) await rm(join(directory, name), { recursive: true, force: true });
    }
  }

  async #ensureDirectory(kind: "secret" | "config", id: TaskId): Promise<string> {
    const root = kind === "secret" ? this.#directories.secrets : this.#directories.configs;
    await mkdir(root, { recursive: true, mode: 0o700 });
    if (kind === "secret" && !isInMemory(root)) {
      throw new SkeinError("PRECONDITION", { reason: `secrets require a tmpfs, but ${root} is not on one` });
    }
    const directory = join(root, id);
    await mkdir(directory, { recursive: true, mode: 0o755 });
    return directory;
  }
}

/** Whether the assignments contain all secrets and configs that the task's container mounts. */
export function hasSecretsAndConfigs(task: TaskItem, assignments: Assignments): boolean {
  return listReferences(task).every(({ kind, id }) => assignments.has(`${kind}/${id}`));
}

function listReferences(task: TaskItem): readonly FileReference[] {
  const { Secrets = [], Configs = [] } = task.spec.ContainerSpec;
  const secrets = Secrets.map(({ File, SecretID, SecretName }) => ({
    ...({ kind: "secret", id: SecretID, name: SecretName, file: File } as const),
  }));
  const configs = Configs.flatMap(({ File, ConfigID, ConfigName }) =>
    File === undefined ? [] : [{ kind: "config", id: ConfigID, name: ConfigName, file: File } as const],
  );
  return [...secrets, ...configs];
}

function getFileContent(
  referencedFiles: FileReference,
  task: TaskItem,
  node: TemplateNode,
  assignments: Assignments,
): FileContent {
  const item = assignments.get(`${referencedFiles.kind}/${referencedFiles.id}`);
  if (item?.kind !== "secret" && item?.kind !== "config") {
    throw new SkeinError("NOT_FOUND", { kind: referencedFiles.kind, name: referencedFiles.name });
  }
  return renderContent(item, task, node, assignments);
}
