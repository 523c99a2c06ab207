/**
 * Says how a stack returns to the checkpoint that release `number` has taken.
 * @param hasRelease false if no kept release ran on that data, as after `compose down`
 */
export function dataRollbackAdvice(stack: string, number: number, hasRelease: boolean): string {
  const command = `shoal stack rollback ${stack} --data`;
  return hasRelease
    ? `run "${command}"`
    : `deploy the version of that time, then run "${command} --before ${number}"`;
}

export function unsavedAdvice(volume: string, why: string): string {
  return `the copy of ${volume} may LACK all writes since Redis or Valkey last saved, by default up to an hour earlier, because ${why}`;
}
