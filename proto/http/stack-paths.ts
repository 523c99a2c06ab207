/** What a client needs to know before it decides how a project's relative paths are mounted. */
export interface StackPaths {
  /** The `PathStates` of earlier releases. */
  readonly States: Readonly<Record<string, string>>;
  /** Always true. A client of 0.7.0 reads it. */
  readonly Supported: boolean;
  /** False if some node's engine is too old to mount a subdirectory of a volume. */
  readonly Subpaths: boolean;
  /** The hashes of the file trees that the stack's services mount. */
  readonly Trees: readonly string[];
  /** The stack's volumes that have data, or may have. */
  readonly FilledVolumes: readonly string[];
  /** The paths to which other stacks write, each relative to its own project. */
  readonly Others: readonly { readonly Stack: string; readonly Path: string }[];
}
