import { ApiClient } from '../../../cli/platform/api-client.ts';
import { systemClock } from '../../../cli/platform/system-clock.ts';
import { buildProgram } from '../../../cli/program.ts';

/** Runs the client in this process, because starting it would cost more than a release. */
export async function runInProcess(socketPath: string, ...args: readonly string[]): Promise<void> {
  let text = '';
  const out = (more: string) => void (text += more);
  using api = new ApiClient({ host: `unix://${socketPath}` }, out);
  const context = {
    api,
    clock: systemClock,
    out,
    err: out,
    sinks: { out: { isTerminal: false }, err: { isTerminal: false } },
    terminal: { isInteractive: () => false },
    openScreen: () => undefined,
    variable: () => undefined,
  };
  const run = (_, body) => body(context, AbortSignal.timeout(120_000));
  const outcome = await buildProgram({ run, out, err: out }).run(args).catch(String);
  // Networks that are created at once conflict over their subnets.
  if (String(outcome).includes('too many concurrent changes'))
    return await runInProcess(socketPath, ...args);
  if (outcome !== 0) throw new Error(`shoal ${args.join(' ')}: ${text}${outcome}`);
}
