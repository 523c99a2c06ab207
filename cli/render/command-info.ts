/** A plain-data description of one CLI command, used by completion and the reference pages. */
export interface CommandInfo {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly description: string;
  /** Whether the command is omitted from help and completion. */
  readonly isHidden: boolean;
  readonly options: readonly OptionInfo[];
  readonly arguments: readonly ArgumentInfo[];
  readonly commands: readonly CommandInfo[];
  /**
   * Whether everything after the first argument is passed to the container instead of being parsed
   * as options.
   */
  readonly passesThrough: boolean;
}

export interface OptionInfo {
  /** The option's syntax as help shows it, such as `-e, --env <name=value>`. */
  readonly flags: string;
  /** The short flag, such as `-e`; empty if the option has none. */
  readonly short: string;
  /** The long flag, such as `--env`. */
  readonly long: string;
  readonly description: string;
  readonly takesValue: boolean;
  readonly choices: readonly string[];
  /** The option's default value; empty if it has none or the description states it. */
  readonly defaultText: string;
  /** The environment variable that can set the option; empty if there is none. */
  readonly variable: string;
}

export interface ArgumentInfo {
  readonly name: string;
  readonly description: string;
  readonly isRequired: boolean;
  readonly isVariadic: boolean;
  readonly choices: readonly string[];
}
