let intercept: ((event: PopStateEvent) => void) | undefined;

/**
 * Must be called before the router is mounted. Browsers call the window's listeners in the order in which they were
 * added, so a page that loads later could not keep a press of the Back button from reaching the router.
 */
export function watchHistoryTraversal(): void {
  addEventListener("popstate", (event) => intercept?.(event));
}

/** Sets or removes the listener that receives `popstate` events before the router does. */
export function interceptHistoryTraversal(listener: typeof intercept): void {
  intercept = listener;
}
