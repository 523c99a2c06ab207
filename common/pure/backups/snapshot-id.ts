/** True if `prefix` names the snapshot of a backup. See `BackupSnapshot.former_id`. */
export function hasIdPrefix(
  snapshot: { readonly id: string; readonly formerId: string },
  prefix: string,
): boolean {
  return snapshot.id.startsWith(prefix) || snapshot.formerId.startsWith(prefix);
}

/** A set's id without the suffix, such as `.2`, that the files of a repeated attempt get. */
export function backupOfSet(set: string): string {
  return set.replace(/\.\d+$/, '');
}
