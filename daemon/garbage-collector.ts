import { setFlagsFromString } from "node:v8";

/**
 * By default, V8 marks the whole heap after every 64 MiB of allocated buffers, whatever the size of the heap. The CPU time of a large write,
 * a snapshot or a log stream would then grow with the size of the cluster state. With this flag, the threshold grows with the heap.
 */
export function configureGarbageCollector(): void {
  setFlagsFromString("--external-memory-accounted-in-global-limit");
}
