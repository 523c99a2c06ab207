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
