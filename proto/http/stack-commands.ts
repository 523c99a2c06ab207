/** A verb of Compose that the cluster carries out, also if its client goes away. */
export interface CommandRequest {
  /** `remove` and `down` stop the services, and remove them unless the client has done so 30 s later. `down` also ends the stack's history. */
  readonly Verb: 'stop' | 'start' | 'restart' | 'remove' | 'down';
  /** Service ids. Each list waits until the one before it has stopped, or is up. */
  readonly Waves: readonly (readonly string[])[];
  /** Seconds, in place of the services' grace periods. */
  readonly StopSeconds?: number | undefined;
  /** The client of a `down` means to delete the volumes. If it goes away, they stay, and a problem says so. */
  readonly Volumes?: boolean | undefined;
}

export type CommandAction =
  | 'stop'
  | 'await-stop'
  | 'check-hook'
  | 'await-release'
  | 'start'
  | 'await-up'
  | 'remove';

export interface CommandStart {
  readonly ID: string;
  /** The release, jobs and one-offs that it cuts. */
  readonly Interrupted?: string | undefined;
}

/** A command that is in progress or has failed. */
export interface CommandStatus {
  readonly ID: string;
  /** The ids of the services that are yet to be stopped or started. */
  readonly Pending: readonly string[];
  /** The ids of the services that it is yet to remove. A later command or deploy can take them over. */
  readonly Removing: readonly string[];
  /** What it waits for. */
  readonly Message: string;
  /** Present if that is a release or a job. */
  readonly Awaits?: string | undefined;
  readonly Error?: string | undefined;
}
