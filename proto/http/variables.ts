/** A stored variable, without its value. */
export interface VariableInfo {
  /** The stack or pattern for which it is stored. */
  readonly Stack: string;
  readonly Name: string;
  /** The next deploy applies a variable that is `waiting` or `removed`. The last one had no use for an `unused` one. */
  readonly State: 'deployed' | 'waiting' | 'removed' | 'unused';
  /** True for a `waiting` variable that no deployed service uses. */
  readonly New?: boolean | undefined;
}

export interface StackVariables {
  /** A preview's own values win over those of its pattern. */
  readonly Values: Readonly<Record<string, string>>;
  readonly Variables: readonly VariableInfo[];
}

export interface VariableChange {
  readonly Set?: Readonly<Record<string, string>> | undefined;
  readonly Unset?: readonly string[] | undefined;
}

/** The body of `POST /shoal/stacks/:name/variables/generate`. */
export interface VariableGeneration {
  readonly Names: readonly string[];
  /** The characters of each value, from 16 to 1024. The default is 32. */
  readonly Length?: number | undefined;
  /** `hex`, which is the default, `alphanumeric` or `base64url`. */
  readonly Encoding?: string | undefined;
}

/** One use of a variable that is unset, or that is empty and gives way to a default. */
export interface UnsetVariable {
  readonly Name: string;
  /** The Compose key that it fills, such as `environment.DEBUG`. With an empty key, a name counts only if an earlier release has recorded it. */
  readonly Key: string;
  /** The digest of the default that takes its place, if there is one. */
  readonly Default?: string | undefined;
  /** True if the key only passes the variable on, as `environment: [NAME]` does. */
  readonly Bare?: boolean | undefined;
}

/** The variables that the client has filled into a service. */
export interface ServiceVariables {
  /** The first 16 hexadecimal digits of each value's SHA-256, or an empty text for an unset variable. */
  readonly Digests: Readonly<Record<string, string>>;
  readonly Unset: readonly UnsetVariable[];
  /** The local `env_file` of each name in the environment that comes from one. */
  readonly Files: Readonly<Record<string, string>>;
  /** The files of `env_file` that are missing or empty. */
  readonly MissingFiles: readonly string[];
  /** The files of `env_file` that are the project's `.env`. A name that leaves one counts as unset. */
  readonly DotenvFiles: readonly string[];
}
