import type { ContainerDetails, EngineApi } from '../../../common/ports/engine-api.ts';
import type { ContainerView } from '../contract.ts';

/** The exit codes of runc after a failed `execve`: 1 up to version 1.1, and 255 since. */
const runtimeExitCodes: ReadonlySet<number> = new Set([1, 255]);
const runMsMax = 2000;
const runtimeError = /^exec [^:]+: (no such file or directory|exec format error)\r?\n$/;

/**
 * Says why the kernel could not execute the container's program, as with a missing interpreter or loader. Empty if it could.
 * The engine reports such a start as a success, so the runtime's line in the log is the only evidence.
 * @throws ShoalError if the log cannot be read
 */
export async function execFailure(
  engine: EngineApi,
  { Id, Tty: tty = false }: ContainerDetails,
  { exitCode, startedAtMs, finishedAtMs }: ContainerView,
  signal: AbortSignal,
): Promise<string> {
  if (!runtimeExitCodes.has(exitCode) || finishedAtMs - startedAtMs > runMsMax) return '';
  const options = { stdout: true, stderr: true, follow: false, since: '', tail: 1, tty };
  const lines = await Array.fromAsync(await engine.containerLogs(Id, options, signal));
  const [, cause] = runtimeError.exec(new TextDecoder().decode(lines.flat()[0]?.text)) ?? [];
  return cause === undefined
    ? ''
    : `its program or that program's interpreter cannot run: ${cause}`;
}
