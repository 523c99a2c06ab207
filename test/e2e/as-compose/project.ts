export type Step = 'up' | 'crash' | 'edit' | 'stop' | 'start' | 'down' | 'up again';

type Keys = Readonly<Record<string, unknown>>;

/** A difference from Compose that remains. The test fails if it is gone, or if the plan does not name it. */
export interface NamedDifference {
  /** Matches the names of the facts that differ, such as `app mode /m/a`. */
  readonly facts: RegExp;
  /** The steps after which they differ; by default each that leaves containers running. */
  readonly after?: readonly Step[];
  readonly plan: string;
}

export interface Project {
  /** The first service is the one that crashes. `image` defaults to the probe image, and `restart` to `unless-stopped`. */
  readonly services: Readonly<Record<string, Keys>>;
  /** The other top-level keys of the Compose file. */
  readonly top?: Keys;
  /** Shell commands that make the project's files, in a git repository. */
  readonly files?: string;
  /** Shell commands before the second `up`. By default the first service gets a new variable. */
  readonly edit?: string;
  /** Shell commands that print further facts as `NAME=VALUE` lines, by service. */
  readonly probes?: Readonly<Record<string, string>>;
  /** Adds the steps `stop` and `start`. */
  readonly stops?: boolean;
  /** Facts that Compose must show after some step, so that two equally broken runs do not pass. */
  readonly shows: readonly string[];
  readonly differences?: readonly NamedDifference[];
}

export type Projects = Readonly<Record<string, Project>>;

/** A `command` that runs a shell script, which Compose does not interpolate. */
export function sh(script: string): string[] {
  return ['sh', '-c', script.replaceAll('$', () => '$$')];
}

/** An `edit` that merges keys into services. */
export function override(services: Project['services']): string {
  return `echo '${JSON.stringify({ services })}' >compose.override.yaml`;
}
