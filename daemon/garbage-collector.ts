import { setFlagsFromString } from "node:v8";

/**
 * By default, V8's garbage collector marks the whole heap each time 64 MiB of buffers have been allocated. Large
 * writes, snapshots and log streams allocate many buffers, so they trigger many collections. Each collection takes
 * longer as the cluster state in the heap grows. This function sets a V8 flag that makes these collections less
 * frequent for a larger heap.
 */
export function configureGarbageCollector(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
}
