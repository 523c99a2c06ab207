/** The copy id of a plain volume that a pair has replaced, and that held no write of its own. */
export function replacedCopyId(pairId: string): string {
  return `${pairId}plain`;
}

/** Copy ids become parts of paths. */
export function isCopyId(text: string): boolean {
  return /^[a-z0-9]{1,128}$/.test(text);
}
