const prefix = 'nothing was changed, because ';

/** The cause of a release that fails before its first change. */
export function unchangedBecause(reason: string): string {
  return prefix + reason;
}

/** True for a cause from `unchangedBecause`. Such a release leaves nothing to inspect. */
export function changedNothing(cause: string | undefined): boolean {
  return cause?.startsWith(prefix) === true;
}
