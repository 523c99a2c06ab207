/** True if `prefix` names the snapshot of a backup. See `BackupSnapshot.former_id`. */
export function hasIdPrefix(
  snapshot: { readonly id: string; readonly formerId: string },
  prefix: string,
): boolean {
  return snapshot.id.startsWith(prefix) || snapshot.formerId.startsWith(prefix);
}
