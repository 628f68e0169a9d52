/*
 * A manager imports files into a volume over one channel:
 *
 * 1. The node checks the volume, copies `hostPath` if there is one, and sends a line feed.
 * 2. The manager sends the archive if there is one. The leader then checks the import again, because an upload can take
 *    hours. The end of the stream allows the node to install the files, and an interruption discards them.
 * 3. The node responds with an `ImportResult` as JSON.
 */
export const importChannel = "volume-import";

/** The content type of `POST /skein/v1/volumes/{id}/import`. The body is an uncompressed tar archive. */
export const volumeArchiveContentType = "application/vnd.skein.volume";

export interface ImportRequest {
  readonly id: string;
  readonly name: string;
  /** The stack to which a new volume belongs. */
  readonly stack: string | undefined;
  /** Whether the user has accepted that the volume's files are replaced. */
  readonly replacesData: boolean;
  /** A directory on the node, which is read instead of an archive. */
  readonly hostPath: string | undefined;
}

export interface ImportResult {
  /** The volume that has the replaced files. Absent if there were none. */
  readonly PreviousVolume?: string;
}
