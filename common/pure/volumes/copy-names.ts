// `VOLUME@NODE` names one node's copy of a per-node or device volume. No volume's name contains `@`.

export function copyName(volume: string, node: string): string {
  return `${volume}@${node}`;
}

export function isCopyName(name: string): boolean {
  return !name.startsWith('/') && name.includes('@');
}

/** The volume of a copy. Any other name is returned as it is. */
export function volumeOfCopy(name: string): string {
  return isCopyName(name) ? name.slice(0, name.indexOf('@')) : name;
}
