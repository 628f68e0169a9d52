/** The IDs in a volume's skein-volume.json. A volume that is removed and created again has other IDs. */
export interface VolumeIds {
  /** Absent until the volume has files. */
  readonly randomId?: string;
  /** The alias, which also identifies a volume without files: the first inode number and creation time of its directory. */
  readonly directoryId?: string;
}

export function getVolumeIds({ randomId, directoryId }: VolumeIds = {}): VolumeIds {
  return { ...(randomId !== undefined && { randomId }), ...(directoryId !== undefined && { directoryId }) };
}

/**
 * Whether the IDs prove that these are two volumes. The alias counts only while one side lacks the random ID, so the
 * cluster may record that ID at any time after the node has stored it.
 */
export function isOtherVolume(left: VolumeIds, right: VolumeIds = {}): boolean {
  if (left.randomId !== undefined && right.randomId !== undefined) return left.randomId !== right.randomId;
  return left.directoryId !== undefined && right.directoryId !== undefined && left.directoryId !== right.directoryId;
}

/** Unlike `isOtherVolume`, this rejects a volume without an ID if an ID is expected. */
export function hasExpectedIds(expected: VolumeIds, found: VolumeIds = {}): boolean {
  return expected.directoryId === undefined || (found.directoryId !== undefined && !isOtherVolume(expected, found));
}
