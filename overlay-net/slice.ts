import { invalid, SkeinError } from "../base/error.ts";
import { formatAddress, overlaps, parseSubnet } from "../base/ip/ipv4.ts";

/** All slice numbers are below this, because a slice has thirteen bits in a connection mark. */
const slicesEnd = 8_192;
const blockSlices = 256;
const blocks = slicesEnd / blockSlices;

/**
 * Pools for the mesh, the preferred one first. Each is followed by free space for the blocks that the mesh can grow by. The last one is for
 * sites that use all of 10.0.0.0/8.
 */
const meshPools = ["10.200.0.0/16", "10.168.0.0/16", "10.136.0.0/16", "100.96.0.0/16"] as const;

/** Chooses the first pool that overlaps with none of the first machine's networks, such as "10.0.5.0/24". */
export function chooseMeshPool(networks: readonly string[]): string {
  const ranges = networks.map(parseSubnet);
  const isFree = (pool: string): boolean => !ranges.some((range) => overlaps(range, parseSubnet(pool)));
  return meshPools.find(isFree) ?? meshPools[0];
}

/**
 * A free slice number for a new node: a binary search for one just above a taken one, so that few numbers are checked in large clusters. If
 * no node has left, that is the lowest free number. Block 0 is filled first, then block 1, and so on. Throws PRECONDITION if no number is
 * free.
 */
export function allocateSlice(taken: (slice: number) => boolean): number {
  for (let block = 0; block < blocks; block += 1) {
    let above = (block + 1) * blockSlices - 1;
    if (taken(above)) continue; // The block is full, or its only free numbers are gaps, which are used last.
    let below = block * blockSlices - (block === 0 ? 0 : 1);
    while (above - below > 1) {
      const middle = (below + above) >>> 1;
      if (taken(middle)) below = middle;
      else above = middle;
    }
    return above;
  }
  return firstFree(taken);
}

/** Throws INVALID unless the number is one that a node can have. */
export function checkSlice(slice: number): void {
  if (!Number.isInteger(slice) || slice < 1 || slice >= slicesEnd) throw invalid(`no node has slice ${slice}`);
}

/** The /16 block of the mesh that a slice is in: block 0 is the pool itself, block 1 the /16 after it. */
export function blockOf(slice: number): number {
  return Math.floor(slice / blockSlices);
}

/** The blocks after the pool that overlap with one of the subnets, so that no slice may be in them. */
export function foreignBlocks(meshPool: string, subnets: readonly string[]): ReadonlySet<number> {
  const ranges = subnets.map(parseSubnet);
  const { base } = parseSubnet(meshPool);
  const numbers = Array.from({ length: blocks - 1 }, (_, at) => at + 1);
  const isForeign = (block: number): boolean => {
    const subnet = { base: base + block * blockSlices * 256, prefix: 16 };
    return ranges.some((range) => overlaps(range, subnet));
  };
  return new Set(numbers.filter(isForeign));
}

/** The pool, and those blocks after it in which nodes have slices. */
export function blocksInUse(meshPool: string, used: (block: number) => boolean): readonly string[] {
  const numbers = Array.from({ length: blocks }, (_, block) => block).filter((block) => block === 0 || used(block));
  return numbers.map((block) => blockSubnet(meshPool, block));
}

/** Whether a route's destination can be a slice of this mesh. */
export function isSlice(destination: string, meshPool: string): boolean {
  if (!destination.endsWith(".0/24")) return false;
  const offset = parseSubnet(destination).base - parseSubnet(meshPool).base;
  return offset >= 0 && offset < slicesEnd * 256;
}

/** Slice 3 of 10.200.0.0/16 is "10.200.3.0/24", slice 259 is "10.201.3.0/24". */
export function sliceSubnet(meshPool: string, slice: number): string {
  return `${formatAddress(parseSubnet(meshPool).base + slice * 256)}/24`;
}

/** The first address of a slice: the node's own address on the mesh, and the gateway and DNS server of its tasks. */
export function sliceGateway(meshPool: string, slice: number): string {
  return formatAddress(parseSubnet(meshPool).base + slice * 256 + 1);
}

/**
 * The last byte of a free gateway address on a node, 2 … 254; undefined if all 253 are taken. The search starts at `nextHost`, which
 * callers advance, so that a freed address is not reused at once.
 */
export function freeGatewayHost(taken: (host: number) => boolean, nextHost: number): number | undefined {
  const start = nextHost >= 2 && nextHost <= 254 ? nextHost : 2;
  for (let step = 0; step < 253; step += 1) {
    const host = 2 + ((start - 2 + step) % 253);
    if (!taken(host)) return host;
  }
  return undefined;
}

function blockSubnet(meshPool: string, block: number): string {
  return `${formatAddress(parseSubnet(meshPool).base + block * blockSlices * 256)}/16`;
}

/** Needed only if the mesh is almost full, when the binary search finds nothing. */
function firstFree(taken: (slice: number) => boolean): number {
  for (let slice = 1; slice < slicesEnd; slice += 1) if (!taken(slice)) return slice;
  throw new SkeinError("PRECONDITION", { reason: `the mesh has room for ${slicesEnd - 1} nodes, and all is taken` });
}
