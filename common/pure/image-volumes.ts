// A running task of a release names in its status message the volumes that its image declares and its spec does not mount.
const prefix = 'started with anonymous volumes at ';

export function startedMessage(unmounted: readonly string[]): string {
  return unmounted.length === 0 ? 'started' : prefix + unmounted.join(', ');
}

/** The paths that a status message names, as text; undefined for any other message. */
export function anonymousVolumesIn(message: string): string | undefined {
  return message.startsWith(prefix) ? message.slice(prefix.length) : undefined;
}
