import { invalid, SkeinError } from "../../model/shared/error.ts";
import { formatAddress, overlaps, parseSubnet } from "../../model/shared/ipv4.ts";

/** The exclusive upper bound for node indexes. An index must fit in thirteen bits of a connection mark. */
const nodeIndexLimit = 8_192;
const nodesPerBlock = 256;
const blocks = nodeIndexLimit / nodesPerBlock;

/**
 * Candidate address pools for the routing mesh, in order of preference. Each pool is followed by unused address space
 * that the mesh can grow into. The last pool is for sites that already use all of 10.0.0.0/8.
 */
const meshPools = ["10.200.0.0/16", "10.168.0.0/16", "10.136.0.0/16", "100.96.0.0/16"] as const;

/**
 * Chooses the first mesh pool that does not overlap any of the given subnets. These are the subnets of the host that
 * initializes the swarm.
 */
export function chooseMeshPool(networks: readonly string[]): string {
  const ranges = networks.map(parseSubnet);
  const isFree = (pool: string): boolean => !ranges.some((range) => overlaps(range, parseSubnet(pool)));
  return meshPools.find(isFree) ?? meshPools[0];
}

/**
 * Allocates a node index. Throws PRECONDITION if no index is free. Indexes are grouped into blocks of 256, and the
 * blocks are filled in order. To keep the number of lookups low in large clusters, each block is searched by binary
 * search. The search finds a free index that directly follows a used index. This is the lowest free index, unless nodes
 * have left the cluster.
 */
export function allocateNodeIndex(isTaken: (nodeIndex: number) => boolean): number {
  for (let block = 0; block < blocks; block += 1) {
    let upperBound = (block + 1) * nodesPerBlock - 1;
    // Skip this block if its last index is taken. Free indexes earlier in the block are used only after all other
    // blocks are full.
    if (isTaken(upperBound)) continue;
    let lowerBound = block * nodesPerBlock - (block === 0 ? 0 : 1);
    while (upperBound - lowerBound > 1) {
      const middle = (lowerBound + upperBound) >>> 1;
      if (isTaken(middle)) lowerBound = middle;
      else upperBound = middle;
    }
    return upperBound;
  }
  return findFirstFreeIndex(isTaken);
}

/** Throws INVALID unless the number is a valid node index. */
export function validateNodeIndex(nodeIndex: number): void {
  if (!Number.isInteger(nodeIndex) || nodeIndex < 1 || nodeIndex >= nodeIndexLimit)
    throw invalid(`${nodeIndex} is not a valid node index`);
}

/**
 * Returns the number of the /16 address block that contains a node's mesh subnet. Block 0 is the mesh pool itself, and
 * block 1 is the next /16.
 */
export function getMeshBlock(nodeIndex: number): number {
  return Math.floor(nodeIndex / nodesPerBlock);
}

/**
 * Returns the numbers of the /16 blocks that overlap one of the given subnets. Nodes cannot use these blocks. Only
 * blocks after the mesh pool are checked.
 */
export function findConflictingBlocks(meshPool: string, subnets: readonly string[]): ReadonlySet<number> {
  const ranges = subnets.map(parseSubnet);
  const { base } = parseSubnet(meshPool);
  const numbers = Array.from({ length: blocks - 1 }, (_, at) => at + 1);
  const overlapsOtherSubnet = (block: number): boolean => {
    const subnet = { base: base + block * nodesPerBlock * 256, prefix: 16 };
    return ranges.some((range) => overlaps(range, subnet));
  };
  return new Set(numbers.filter(overlapsOtherSubnet));
}

/** Returns the mesh pool, plus every later /16 block that contains a node's subnet. */
export function getBlocksInUse(meshPool: string, isUsed: (block: number) => boolean): readonly string[] {
  const numbers = Array.from({ length: blocks }, (_, block) => block).filter((block) => block === 0 || isUsed(block));
  return numbers.map((block) => getBlockSubnet(meshPool, block));
}

/** Returns whether a route's destination could be a node's subnet in this mesh. */
export function isNodeSubnet(destination: string, meshPool: string): boolean {
  if (!destination.endsWith(".0/24")) return false;
  const offset = parseSubnet(destination).base - parseSubnet(meshPool).base;
  return offset >= 0 && offset < nodeIndexLimit * 256;
}

/**
 * Returns a node's mesh subnet. In the pool 10.200.0.0/16, index 3 is "10.200.3.0/24" and index 259 is "10.201.3.0/24".
 */
export function getNodeSubnet(meshPool: string, nodeIndex: number): string {
  return `${formatAddress(parseSubnet(meshPool).base + nodeIndex * 256)}/24`;
}

/**
 * Returns the first address of a node's mesh subnet. This is the node's own mesh address. The node's tasks use it as
 * their gateway and DNS server.
 */
export function getNodeGateway(meshPool: string, nodeIndex: number): string {
  return formatAddress(parseSubnet(meshPool).base + nodeIndex * 256 + 1);
}

/**
 * Returns the last byte (2 to 254) of a free mesh address on a node, or undefined if all 253 addresses are in use. The
 * search starts at `nextHost`. Callers advance that value, so that a freed address is not reused immediately.
 */
export function findFreeMeshHost(isTaken: (host: number) => boolean, nextHost: number): number | undefined {
  const start = nextHost >= 2 && nextHost <= 254 ? nextHost : 2;
  for (let step = 0; step < 253; step += 1) {
    const host = 2 + ((start - 2 + step) % 253);
    if (!isTaken(host)) return host;
  }
  return undefined;
}

function getBlockSubnet(meshPool: string, block: number): string {
  return `${formatAddress(parseSubnet(meshPool).base + block * nodesPerBlock * 256)}/16`;
}

/** A linear search. It is the fallback when the mesh is almost full and the binary search finds no free index. */
function findFirstFreeIndex(isTaken: (nodeIndex: number) => boolean): number {
  for (let nodeIndex = 1; nodeIndex < nodeIndexLimit; nodeIndex += 1) if (!isTaken(nodeIndex)) return nodeIndex;
  throw new SkeinError("PRECONDITION", {
    reason: `the routing mesh is full: it supports at most ${nodeIndexLimit - 1} nodes`,
  });
}
