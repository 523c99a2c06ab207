/** A secret or a config, without its data. */
export interface SecretUsage {
  readonly Kind: 'secret' | 'config';
  readonly ID: string;
  readonly Name: string;
  /** RFC 3339. */
  readonly CreatedAt: string;
  /** Empty outside any stack. */
  readonly Stack: string;
  /** The ids of the services that mount it, or whose route takes its certificate or its users from it. */
  readonly ServiceIDs: readonly string[];
}
