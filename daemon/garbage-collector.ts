import { setFlagsFromString } from "node:v8";

/**
 * By default, V8's garbage collector marks the whole heap each time 64 MiB of buffers have been allocated. Large
 * writes, snapshots and log streams allocate many buffers, so their CPU time would grow with the size of the cluster
 * state in the heap. With this flag, a larger heap is marked less often.
 */
export function configureGarbageCollector(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
}
