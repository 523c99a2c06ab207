// The difference between two specs of a service.

export interface FieldChange {
  /** The place in the Docker API's spec, shortened, such as `Image` or `Env.PORT`. */
  readonly Field: string;
  /** Absent if the field was added. */
  readonly Before?: string | undefined;
  /** Absent if the field was removed. */
  readonly After?: string | undefined;
  /** True if the caller's role may not see the values, which are then empty. */
  readonly Hidden?: true | undefined;
}

export interface ServiceChanges {
  /** The specs that can be compared, oldest first: the numbers of the kept releases with the service, `previous` and `current`. */
  readonly Versions: readonly string[];
  readonly From: string;
  readonly To: string;
  /** The difference in the words of a plan, without values that may be confidential. */
  readonly Summary: readonly string[];
  readonly Fields: readonly FieldChange[];
}
