/** A service that runs a built image. */
export interface BuildUser {
  /** Its name in the Compose file. */
  readonly Name: string;
  readonly Constraints: readonly string[];
  /** The volumes and host paths that it mounts. */
  readonly Volumes: readonly string[];
}

export interface PlatformQuery {
  /** If no platform suits all, the earlier services decide. */
  readonly Services: readonly BuildUser[];
}

export interface BuildPlatform {
  /** Such as `linux/amd64`. Empty if no node has reported one. */
  readonly Platform: string;
  /** The other platforms of the nodes that meet the constraints. */
  readonly Others: readonly string[];
}

export interface BuildQuery {
  readonly Tag: string;
  /** SHA-256 hashes of a build's inputs, in hex. The newest image that has one of them is found. */
  readonly Keys: readonly string[];
}

export interface FoundBuild {
  /** Absent unless a node has just confirmed that it has the image. */
  readonly ID?: string | undefined;
  /** True if no node has confirmed the tag's newest image, so that an equal one must be pushed again. */
  readonly NewestLost?: boolean | undefined;
  /** Always true. A client of 0.7.0 reads it. */
  readonly StoresKeys: boolean;
}

export interface BuildRecord {
  readonly Tag: string;
  /** The id of a pushed version of the tag. */
  readonly ID: string;
  /** The hash of the inputs that the image was built from. No route returns it. */
  readonly Key?: string | undefined;
}

export interface BuildRoomRequest {
  /** Chosen by the client. A request replaces the earlier one with its id. */
  readonly ID: string;
  /** Before the builds, before their repetition after a lack of space, or between them and the push. */
  readonly Phase: 'first' | 'repeat' | 'built' | 'load';
  /** With `load`, the node only frees this much for an image that the client is loading, and sends nothing. */
  readonly Bytes?: number;
  readonly Inodes?: number;
}
