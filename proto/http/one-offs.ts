export interface OneOffOptions {
  /** The name of its service. The default is `STACK_SERVICE-run-` and a random end. */
  readonly Name?: string | undefined;
  /** Starts it at once, and lets it run without a client. */
  readonly Detach?: boolean | undefined;
  /** Removes it when it has ended. Otherwise its container and log stay for a day. */
  readonly Remove?: boolean | undefined;
}

export interface OneOffCreated {
  /** The id and the name of its service. */
  readonly ID: string;
  readonly Name: string;
}

export interface OneOffStatus {
  /** `created`: the container exists, and starts when a client attaches. */
  readonly State: 'waiting' | 'created' | 'started' | 'ended';
  /** What it waits for, or why it has ended without an exit code. */
  readonly Message: string;
  readonly TaskID?: string | undefined;
  /** The name by which Docker's API finds its container. */
  readonly Container?: string | undefined;
  readonly ExitCode?: number | undefined;
}
