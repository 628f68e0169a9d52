import { fail, inside, type Place, warn } from "./place.ts";
import { listOf, oneOfTexts, pairs, record, type Shape, text, textOrNumber } from "./shape.ts";

/*
 * Keys that give a container access to its host. Docker's API supports them only for standalone containers, so services
 * express them as container labels (docs/reference/labels.md).
 */

interface OfMachine {
  readonly privileged?: boolean;
  readonly devices?: readonly string[];
  readonly gpus?: string | undefined;
  readonly pid?: string;
  readonly ipc?: string | undefined;
  readonly shm_size?: number;
  readonly deploy?: {
    readonly resources?: { readonly reservations?: { readonly devices?: string | undefined } };
  } | null;
}

const longDevice = record({ source: text, target: text, permissions: text });

/** Parses `devices` into `docker run --device` syntax. */
export const devices: Shape<readonly string[]> = listOf((value, place) => {
  const device = typeof value === "string" ? value : deviceOf(value, place);
  if (!/^\/[^:,]+(?::\/[^:,]+)?(?::[rwm]{1,3})?$/.test(device)) {
    fail(place, `invalid device "${device}": expected a value such as /dev/ttyUSB0 or /dev/a:/dev/b:rwm`);
  }
  return device;
});

function deviceOf(value: unknown, place: Place): string {
  const { source = fail(place, "source is required"), target = source, permissions = "rwm" } = longDevice(value, place);
  return `${source}:${target}:${permissions}`;
}

const request = record({
  driver: text,
  count: textOrNumber,
  device_ids: listOf(text),
  capabilities: listOf(text),
  options: pairs,
});

/** Parses device reservations into "all" or a count. Only GPUs are supported. */
export const cards: Shape<string | undefined> = (value, place) => countCards(value, place, []);

function countCards(value: unknown, place: Place, impliedCapabilities: readonly string[]): string | undefined {
  const counts = listOf((item, at) => {
    const { count: given = "all", device_ids: ids, capabilities = [], driver = "", options: more } = request(item, at);
    if (![...impliedCapabilities, ...capabilities].includes("gpu")) {
      const why =
        capabilities.length === 0 ? "is required: add capabilities: [gpu]" : "only the gpu capability is supported";
      fail(inside(at, "capabilities"), why);
    }
    if (ids !== undefined) fail(inside(at, "device_ids"), "not supported: use count, or reserve generic_resources");
    if (!["", "nvidia"].includes(driver))
      fail(inside(at, "driver"), `"${driver}" is not supported by services: the only supported driver is nvidia`);
    if (more !== undefined) warn(inside(at, "options"), "ignored: services can only specify the number of GPUs");
    const others = capabilities.filter((name) => !["gpu", "compute", "utility"].includes(name));
    if (others.length > 0) {
      warn(
        inside(at, "capabilities"),
        `${others.join(", ")} ignored: use the NVIDIA_DRIVER_CAPABILITIES environment variable`,
      );
    }
    const number = given === "-1" ? "all" : given;
    return /^(?:all|[1-9]\d?)$/.test(number)
      ? number
      : fail(inside(at, "count"), `must be all or a number of GPUs, not ${given}`);
  })(value, place);
  if (counts.length > 1) fail(place, "only one device reservation is supported: use count to request several GPUs");
  return counts[0];
}

/** Parses `gpus`: "all", or device reservations with an implied gpu capability. */
export const gpus: Shape<string | undefined> = (value, place) =>
  typeof value === "string" ? oneOfTexts("all")(value, place) : countCards(value, place, ["gpu"]);

/** Converts a GPU count back to compose syntax. */
export function writtenCards(asked: string) {
  return [{ capabilities: ["gpu"], count: asked === "all" ? asked : Number(asked) }];
}

/** Parses `ipc`: "host" or "none". Other values select the default private namespace. */
export const ipc: Shape<string | undefined> = (value, place) => {
  refuseShared(value, place);
  const mode = oneOfTexts("host", "none", "private", "shareable", "")(value, place);
  return mode === "host" || mode === "none" ? mode : undefined;
};

/** Parses `pid`: the host's PID namespace, or the default private namespace. */
export const pid: Shape<string | undefined> = (value, place) => {
  if (value === null || value === "") return undefined;
  refuseShared(value, place);
  return oneOfTexts("host")(value, place);
};

function refuseShared(value: unknown, place: Place): void {
  if (!/^(?:service|container):/.test(String(value))) return;
  fail(
    place,
    `"${value}" is not supported by services: the other container may run on another node. Run both processes in one container`,
  );
}

/** Converts a service's host access keys to container labels. */
export function machineLabels(service: OfMachine): Readonly<Record<string, string>> {
  const reserved = service.deploy?.resources?.reservations?.devices;
  const { gpus: asked = reserved } = service;
  return {
    ...(service.privileged === true ? { "skein.privileged": "true" } : {}),
    ...((service.devices ?? []).length === 0 ? {} : { "skein.devices": service.devices?.join(",") ?? "" }),
    ...(asked === undefined ? {} : { "skein.gpus": asked }),
    ...(service.pid === undefined ? {} : { "skein.pid": service.pid }),
    ...(service.ipc === undefined ? {} : { "skein.ipc": service.ipc }),
    ...(service.shm_size === undefined ? {} : { "skein.shm-size": String(service.shm_size) }),
  };
}
