import { type BackendRules, getBackendRules } from "./backend-rules.ts";
import type { ProxyRoute } from "./proxy-state.ts";
import { delayServer, needsRepeatDelay } from "./repeat-delay.ts";

/*
 * HAProxy 2.4 cannot add backends or servers at run time. The configuration therefore declares spare backends and spare
 * server slots. Most changes can then be applied without a reload, by assigning a spare backend or slot through the
 * runtime API.
 */

export interface Backend {
  readonly name: string;
  /** The route that this backend serves. Undefined for a spare backend. */
  readonly routeId?: string;
  /**
   * Set if the backend's route has been removed. Such a backend is not reused, because it may still have connections
   * and statistics.
   */
  readonly isRetired?: true;
  readonly rules: BackendRules;
  /** The CIDR blocks of the allowed clients. If undefined, all clients are allowed. */
  readonly allow?: readonly string[] | undefined;
  readonly slots: readonly Slot[];
}

interface Slot {
  /**
   * The endpoint as "address:port". A disabled slot keeps its last endpoint, so that the remaining connections to that
   * endpoint can be counted.
   */
  readonly endpoint: string;
  readonly isEnabled: boolean;
}

export type Layout = readonly Backend[];

export interface LayoutChange {
  readonly layout: Layout;
  /** Runtime API commands to run before the maps are updated. */
  readonly enable: readonly string[];
  /** Runtime API commands to run after the maps are updated. */
  readonly disable: readonly string[];
}

/**
 * A placeholder endpoint on which no server listens. While a route has no tasks, HAProxy tries to connect to this
 * endpoint once a second. Each request therefore waits until a task is available or the retries run out.
 *
 * The placeholder is always the first slot of a backend. It is configured as a backup server, so it is used only if
 * no task accepts connections.
 */
export const placeholderAddress = "127.0.0.1";
const placeholderEndpoint = `${placeholderAddress}:1`;
const freeSlot: Slot = { endpoint: placeholderEndpoint, isEnabled: false };
const minSlots = 4;
const spareSlotCount = 8;
const minSpareBackends = 16;

export function createLayout(routes: readonly ProxyRoute[]): Layout {
  const routeBackends = routes.map((route, index): Backend => {
    const endpoints = getTaskEndpoints(route);
    // Reserve two slots per task, because a start-first update can double the number of tasks.
    const size = Math.max(minSlots, 1 + 2 * Math.max(endpoints.length, Math.min(route.replicas, 1_000)));
    const slots = Array.from({ length: size }, (_, slot) => {
      if (slot === 0) return { endpoint: placeholderEndpoint, isEnabled: route.replicas > 0 };
      const endpoint = endpoints[slot - 1];
      return endpoint === undefined ? freeSlot : { endpoint, isEnabled: true };
    });
    return { name: `b${index}`, routeId: route.id, rules: getBackendRules(route), allow: route.allow, slots };
  });
  const spareBackends = Array.from({ length: Math.max(minSpareBackends, routes.length >> 4) }, (_, index) => ({
    name: `b${routes.length + index}`,
    rules: { lines: [] },
    slots: Array.from({ length: spareSlotCount }, () => freeSlot),
  }));
  return [...routeBackends, ...spareBackends];
}

/**
 * Assigns the routes to the backends and server slots that HAProxy already has. Returns undefined if the routes do not
 * fit, in which case a reload is required. `busySlots` lists the slots ("backend/server") that still have active
 * connections.
 */
export function updateLayout(
  layout: Layout,
  routes: readonly ProxyRoute[],
  busySlots: ReadonlySet<string>,
): LayoutChange | undefined {
  const unassignedRoutes = new Map(routes.map((route) => [route.id, route]));
  const routesByBackend = new Map<Backend, ProxyRoute>();
  for (const backend of layout) {
    const route = backend.isRetired === true ? undefined : unassignedRoutes.get(backend.routeId ?? "");
    if (route === undefined) continue;
    routesByBackend.set(backend, route);
    unassignedRoutes.delete(route.id);
  }
  const spareBackends = layout.filter(({ routeId }) => routeId === undefined);
  for (const route of unassignedRoutes.values()) {
    const spareBackend = spareBackends.shift();
    if (spareBackend === undefined) return undefined;
    routesByBackend.set(spareBackend, route);
  }
  const change = { layout: [] as Backend[], enable: [] as string[], disable: [] as string[] };
  for (const backend of layout) {
    const route = routesByBackend.get(backend);
    if (route !== undefined && JSON.stringify(getBackendRules(route)) !== JSON.stringify(backend.rules))
      return undefined;
    const slots = assignSlots(backend, route === undefined ? [] : getEndpoints(route), busySlots);
    if (slots === undefined) return undefined;
    for (const [index, slot] of slots.entries()) {
      const server = getSlotName(backend, index);
      const previous = backend.slots[index];
      if (slot.endpoint !== previous?.endpoint) {
        change.enable.push(`set server ${server} addr ${slot.endpoint.replace(":", " port ")}`);
      }
      if (slot.isEnabled === previous?.isEnabled) continue;
      if (slot.isEnabled) change.enable.push(`set server ${server} state ready`);
      else change.disable.push(`set server ${server} state maint`);
    }
    const needsDelay = needsRepeatDelay({ ...backend, slots });
    // Enable the delay server last and disable it first, so that it is never enabled together with several tasks.
    if (needsDelay !== needsRepeatDelay(backend)) {
      if (needsDelay) change.disable.push(`set server ${backend.name}/${delayServer} state ready`);
      else change.enable.unshift(`set server ${backend.name}/${delayServer} state maint`);
    }
    if (route !== undefined) change.layout.push({ ...backend, routeId: route.id, allow: route.allow, slots });
    else change.layout.push(backend.routeId === undefined ? backend : { ...backend, isRetired: true, slots });
  }
  return change;
}

function assignSlots(
  backend: Backend,
  endpoints: readonly string[],
  busySlots: ReadonlySet<string>,
): readonly Slot[] | undefined {
  const unassignedEndpoints = new Set(endpoints);
  // Check the enabled slots first. If an enabled slot and a disabled slot have the same address, the endpoint then
  // stays in the enabled slot.
  const slots = backend.slots.map((slot) => ({
    ...slot,
    isEnabled: slot.isEnabled && unassignedEndpoints.delete(slot.endpoint),
  }));
  for (const slot of slots) slot.isEnabled ||= unassignedEndpoints.delete(slot.endpoint);
  // Do not reuse a slot that still has active connections to its old task. HAProxy would later add these connections to
  // the slot's connection pool, so requests meant for the new task would reach the old task.
  const freeSlots = slots.filter(
    (slot, index) =>
      index > 0 &&
      !slot.isEnabled &&
      backend.slots[index]?.isEnabled === false &&
      !busySlots.has(getSlotName(backend, index)),
  );
  for (const endpoint of unassignedEndpoints) {
    const slot = freeSlots.shift();
    if (slot === undefined) return undefined;
    slot.endpoint = endpoint;
    slot.isEnabled = true;
  }
  return slots;
}

function getEndpoints(route: ProxyRoute): readonly string[] {
  return [...(route.replicas > 0 ? [placeholderEndpoint] : []), ...getTaskEndpoints(route)];
}

function getTaskEndpoints({ endpoints }: ProxyRoute): readonly string[] {
  return [...new Set(endpoints.map(({ address, port }) => `${address}:${port}`))];
}

function getSlotName(backend: Backend, index: number): string {
  return `${backend.name}/s${index}`;
}
