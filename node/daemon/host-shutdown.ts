import { runProgram } from '../../common/platform/programs.ts';

const answerLimitMs = 1000;

/** True if systemd runs this daemon, and is powering off or rebooting the machine. */
export async function isHostShuttingDown(): Promise<boolean> {
  if (process.env['INVOCATION_ID'] === undefined) return false;
  const signal = AbortSignal.timeout(answerLimitMs);
  return await runProgram('systemctl', ['show', '-p', 'SystemState'], { signal }).then(
    ({ stdout }) => stdout.includes('=stopping'),
    () => false,
  );
}
