let activeInterceptor: ((event: PopStateEvent) => void) | undefined;

/**
 * Must be called before the router is mounted. Browsers call `popstate` listeners in the order in which they were
 * added, so a listener that is added later could not intercept the Back button before the router handles it.
 */
export function watchHistoryTraversal(): void {
  addEventListener("popstate", (event) => activeInterceptor?.(event));
}

/** Sets or removes the listener that receives `popstate` events before the router does. */
export function interceptHistoryTraversal(listener: typeof activeInterceptor): void {
  activeInterceptor = listener;
}
