import type { DaemonApi } from '../context.ts';
import type { Ssh } from '../ssh-port.ts';

/** The Debian packages of this version of Shoal: those of `--package`, and one built from this installation. */
export interface ShoalPackages {
  readonly version: string;
  /** Says why there is no package for a Debian architecture, such as `arm64`. Undefined if there is one. */
  missing(architecture: string): string | undefined;
  /** Builds the package at the first call. @throws CliError */
  read(architecture: string): Promise<Uint8Array>;
}

/** How the user reaches the nodes of one cluster. It stays on the user's machine, because destinations depend on the user's ssh config. */
export interface ClusterRecord {
  /** The name of the cluster's context. */
  readonly context: string;
  /** The ssh destination of each node, by node id. */
  readonly destinations: ReadonlyMap<string, string>;
  /** True from the start of a new cluster until a run has rotated its join tokens. */
  readonly isUnfinished?: boolean | undefined;
}

/** The user's records and contexts. Every method throws a `CliError` if a file cannot be read or written. */
export interface ClusterSettings {
  /** The records, by cluster id. */
  records(): ReadonlyMap<string, ClusterRecord>;
  saveRecord(clusterId: string, record: ClusterRecord): Promise<void>;
  /** The daemon of a context. Undefined if there is no such context. */
  context(name: string): { readonly host: string; readonly api: DaemonApi } | undefined;
  /** Adds a context, which becomes the current one unless the user has chosen another. @returns whether it is the current one */
  addContext(name: string, host: string, replaces?: boolean): Promise<boolean>;
}

/** This process, as the holder of a lock. */
export interface OwnRun {
  readonly id: string;
  /** Who runs it and where, for other users. */
  readonly user: string;
  /** True if the run with that id was on this machine, and its process is gone. */
  hasEnded(id: string): boolean;
}

/** What the verbs of `shoal cluster` need besides their `CommandContext`. */
export interface ClusterPorts {
  readonly ssh: Ssh;
  readonly packages: ShoalPackages;
  readonly settings: ClusterSettings;
  readonly ownRun: OwnRun;
}
