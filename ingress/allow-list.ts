import type { Backend, Layout } from "./layout.ts";

/*
 * Every HAProxy backend has its own allow list file, even if the backend allows all clients. This makes it possible to
 * add, change or remove an allow list through the runtime API, without a reload.
 */

const allAddressBlocks: readonly string[] = ["0.0.0.0/0", "::/0"];

export function getAllowListFile({ name }: Backend): string {
  return `${name}.allow`;
}

export function formatAllowList(backend: Backend): string {
  return [...getAllowedBlocks(backend)].map((block) => `${block}\n`).join("");
}

/**
 * Returns the runtime API commands that update the backends' allow lists. New CIDR blocks are added before old blocks
 * are deleted, so that a client that is on both the old and the new list is never denied.
 */
export function diffAllowLists(directory: string, before: Layout, after: Layout): readonly string[] {
  return after.flatMap((backend, index) => {
    const file = `${directory}/${getAllowListFile(backend)}`;
    const [previous, current] = [getAllowedBlocks(before[index]), getAllowedBlocks(backend)];
    return [
      ...[...current].filter((block) => !previous.has(block)).map((block) => `add acl ${file} ${block}`),
      ...[...previous].filter((block) => !current.has(block)).map((block) => `del acl ${file} ${block}`),
    ];
  });
}

function getAllowedBlocks(backend: Backend | undefined): ReadonlySet<string> {
  return new Set(backend?.allow ?? allAddressBlocks);
}
