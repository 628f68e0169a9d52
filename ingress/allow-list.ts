import type { Backend, Layout } from "./layout.ts";

/*
 * Every backend has an allow list in a file of its own, even if it admits everyone. A list can then be added, changed or
 * removed through the runtime API, without a reload.
 */

const everyone: readonly string[] = ["0.0.0.0/0", "::/0"];

export function getAllowListFile({ name }: Backend): string {
  return `${name}.allow`;
}

export function formatAllowList(backend: Backend): string {
  return [...getBlocks(backend)].map((block) => `${block}\n`).join("");
}

/**
 * Returns the runtime API commands that update the allow lists of a layout. Blocks are added before any are deleted, so
 * a client that both lists admit is never denied.
 */
export function diffAllowLists(directory: string, before: Layout, after: Layout): readonly string[] {
  return after.flatMap((backend, index) => {
    const file = `${directory}/${getAllowListFile(backend)}`;
    const [previous, current] = [getBlocks(before[index]), getBlocks(backend)];
    return [
      ...[...current].filter((block) => !previous.has(block)).map((block) => `add acl ${file} ${block}`),
      ...[...previous].filter((block) => !current.has(block)).map((block) => `del acl ${file} ${block}`),
    ];
  });
}

function getBlocks(backend: Backend | undefined): ReadonlySet<string> {
  return new Set(backend?.allow ?? everyone);
}
