// The variables of a hook are stored among those of its container, so that they are hidden in the same places.

/** The prefix of the variables of an event's hook, such as `shoal.post_start.0.`. */
export function hookEnvPrefix(event: string, index: number): string {
  return `shoal.${event}.${index}.`;
}

/** True for a variable that only a hook gets. */
export function isHookVariable(line: string): boolean {
  return /^shoal\.(?:post_start|pre_stop)\.\d+\./.test(line);
}
