import type { Clock } from '../../common/ports/clock.ts';
import type { Command, Commands } from '../../common/ports/commands.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { KernelTools } from './kernel-tools.ts';

/** Delay between the two dry runs, in milliseconds. */
const settleMs = 700;

interface DryRunParts {
  readonly commands: Commands;
  readonly clock: Clock;
  /** One pass that brings the kernel to the desired state, using only `tools`. */
  readonly reconcile: (tools: KernelTools, signal: AbortSignal) => Promise<void>;
}

/**
 * Returns the commands that a reconcile pass would run to repair the kernel state, without running
 * them. Only commands found by two consecutive dry runs count, so a change in progress is not
 * reported.
 * @throws ShoalError when the kernel cannot be read
 */
export async function pendingRepairs(parts: DryRunParts, signal: AbortSignal): Promise<string[]> {
  const first = new Set(await dryRun(parts, signal));
  if (first.size === 0) return [];
  await parts.clock.sleep(settleMs, signal);
  return (await dryRun(parts, signal)).filter((line) => first.has(line));
}

async function dryRun(
  { commands, reconcile }: DryRunParts,
  signal: AbortSignal,
): Promise<string[]> {
  const writes: string[][] = [];
  const run: Commands['run'] = async (command, inner) => {
    if (isRead(command)) return await commands.run(command, inner);
    const lines = command.input?.trim().split('\n') ?? [command.args.join(' ')];
    writes.push(lines.map((line) => `${command.program} ${line.trim()}`));
    return { exitCode: 0, stdout: '', stderr: '' };
  };
  try {
    await reconcile(new KernelTools({ run }), signal);
  } catch (error) {
    // A pass cannot read a device that it has only pretended to create.
    if (!isShoalError(error) || signal.aborted || writes.length === 0) throw error;
  }
  return writes.flat();
}

/** A command that is not known to be a read counts as a write. */
function isRead({ program, args, input }: Command): boolean {
  if (input !== undefined) return /^(link show .*\n)+$/.test(input);
  if (program === 'sysctl') return args.every((arg) => !arg.includes('='));
  return args.some((arg) => ['show', 'list', '-S'].includes(arg));
}
