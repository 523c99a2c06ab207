import type { Problem } from './problems.ts';

export interface TimelineReport {
  /** The time (RFC 3339) of the oldest record that the cluster still has. */
  readonly Start: string;
  /** Before this time (RFC 3339), routine entries and the oldest of other kinds are missing. Absent if nothing after `Start` is. */
  readonly CompleteSince?: string;
  /** Oldest first. */
  readonly Entries: readonly TimelineEntry[];
}

export interface TimelineEntry {
  /** The store's revision after the change. Several entries may have the same. */
  readonly Revision: number;
  /** RFC 3339. For folded entries, the time of the first. */
  readonly Time: string;
  /** `user:NAME`, `controller:NAME`, `node:NAME`, or `nodes` for the folded reports of several nodes. */
  readonly Actor: string;
  /** What changed: `service`, `task`, `node`, `network`, `secret`, `config`, `release`, `problem`, `access` for an exec, a copy or a kill, or `cluster` for anything else. */
  readonly Kind: string;
  /** What happened, as a stable code such as `service-scale` or `task-failed`. Later releases add codes. */
  readonly Code: string;
  /** The name of the service that the entry is about, or empty. */
  readonly Service: string;
  /** A sentence for people, such as `service web was updated: image web:1 → web:2`. Its wording may change. */
  readonly Message: string;
  /** For a crash, a kill or a restart, if the container has exited. */
  readonly ExitCode?: number;
  /** For a folded loop of crashes, kills or restarts: their number, and the time (RFC 3339) of the last one. */
  readonly Count?: number;
  readonly Until?: string;
  /** For the beginning or the end of a problem. */
  readonly Problem?: Pick<Problem, 'Kind' | 'Subject'>;
}

export interface TimelineQuery {
  readonly service?: string;
  /** Unix seconds or RFC 3339. */
  readonly since?: string;
  /** The number of entries, counted from the newest. */
  readonly limit?: number;
  /** Leaves out restarts, autoscaling, and successful jobs and backups. */
  readonly 'no-routine'?: boolean;
}
