import { fail, inside, type Place, warn } from "./place.ts";
import { listOf, oneOfTexts, pairs, record, type Shape, text, textOrNumber } from "./shape.ts";

/*
 * Keys that give a container something of its machine. Docker's API has them only for single containers. For services,
 * labels of their containers say the same (docs/reference/labels.md).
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

/** `devices`: each as docker run takes it. */
export const devices: Shape<readonly string[]> = listOf((value, place) => {
  const device = typeof value === "string" ? value : deviceOf(value, place);
  if (!/^\/[^:,]+(?::\/[^:,]+)?(?::[rwm]{1,3})?$/.test(device)) {
    fail(place, `"${device}" is no device of a node, such as /dev/ttyUSB0 or /dev/a:/dev/b:rwm`);
  }
  return device;
});

function deviceOf(value: unknown, place: Place): string {
  const { source = fail(place, "needs a source"), target = source, permissions = "rwm" } = longDevice(value, place);
  return `${source}:${target}:${permissions}`;
}

const request = record({
  driver: text,
  count: textOrNumber,
  device_ids: listOf(text),
  capabilities: listOf(text),
  options: pairs,
});

/** Reserved devices, of which only graphics cards are supported: "all", or how many. */
export const cards: Shape<string | undefined> = (value, place) => countCards(value, place, []);

function countCards(value: unknown, place: Place, impliedCapabilities: readonly string[]): string | undefined {
  const counts = listOf((item, at) => {
    const { count: given = "all", device_ids: ids, capabilities = [], driver = "", options: more } = request(item, at);
    if (![...impliedCapabilities, ...capabilities].includes("gpu")) {
      const why = capabilities.length === 0 ? "is required: add capabilities: [gpu]" : "not supported: only gpu is";
      fail(inside(at, "capabilities"), why);
    }
    if (ids !== undefined) fail(inside(at, "device_ids"), "not supported: say count, or reserve generic_resources");
    if (!["", "nvidia"].includes(driver))
      fail(inside(at, "driver"), `"${driver}" is not supported by services: only nvidia is`);
    if (more !== undefined)
      warn(inside(at, "options"), "ignored: services say how many cards they need, and nothing else");
    const others = capabilities.filter((name) => !["gpu", "compute", "utility"].includes(name));
    if (others.length > 0) {
      warn(
        inside(at, "capabilities"),
        `${others.join(", ")} ignored: name them in the variable NVIDIA_DRIVER_CAPABILITIES`,
      );
    }
    const number = given === "-1" ? "all" : given;
    return /^(?:all|[1-9]\d?)$/.test(number)
      ? number
      : fail(inside(at, "count"), `must be all, or a number of cards, not ${given}`);
  })(value, place);
  if (counts.length > 1) fail(place, "not supported: one entry says how many cards");
  return counts[0];
}

/** `gpus`: "all", or the long form of reserved devices, in which the capability gpu is implied. */
export const gpus: Shape<string | undefined> = (value, place) =>
  typeof value === "string" ? oneOfTexts("all")(value, place) : countCards(value, place, ["gpu"]);

/** The same as a compose file has it. */
export function writtenCards(asked: string) {
  return [{ capabilities: ["gpu"], count: asked === "all" ? asked : Number(asked) }];
}

/** `ipc`: "host" or "none"; any other value means the container's own, as without the key. */
export const ipc: Shape<string | undefined> = (value, place) => {
  refuseShared(value, place);
  const mode = oneOfTexts("host", "none", "private", "shareable", "")(value, place);
  return mode === "host" || mode === "none" ? mode : undefined;
};

/** `pid`: the node's processes, or the container's own. */
export const pid: Shape<string | undefined> = (value, place) => {
  if (value === null || value === "") return undefined;
  refuseShared(value, place);
  return oneOfTexts("host")(value, place);
};

function refuseShared(value: unknown, place: Place): void {
  if (!/^(?:service|container):/.test(String(value))) return;
  fail(
    place,
    `"${value}" is not supported by services: the other container may run on another node. Put both programs into one`,
  );
}

/** The service's keys of this kind as labels of its containers. */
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
