import type { Service } from "./service.ts";

/**
 * Returns a comparator that puts the slots first that a service with volumes keeps when it is scaled down. The recorded
 * slots come first, in their recorded order, and the other slots follow in ascending order.
 */
export function compareSlotsOf({ stoppedSlots = [] }: Service): (left: number, right: number) => number {
  const positions = new Map(stoppedSlots.map((slot, position) => [slot, position]));
  const getRank = (slot: number): number => positions.get(slot) ?? stoppedSlots.length + slot;
  return (left, right) => getRank(left) - getRank(right);
}
