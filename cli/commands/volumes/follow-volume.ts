import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { operationName, type ClusterVolume } from '../../../proto/http/volumes.ts';
import { printable } from '../../render/text.ts';
import { operationProgress } from './render/volumes.ts';
import { CliError, type CommandContext } from '../context.ts';
import { getVolume } from './volumes.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';

/** Shortest time between two lines that differ only in their byte counts. */
const bytesEveryMs = 2000;

/**
 * Shows the progress of a volume's operation until it ends.
 *
 * @returns the volume after the operation has succeeded
 * @throws CliError with the cause if it fails; with exit code 130 if `signal` aborts
 */
export function followVolumeOperation(
  context: CommandContext,
  { name, operationId }: { readonly name: string; readonly operationId: string },
  signal: AbortSignal,
): Promise<ClusterVolume> {
  const progress = new OperationLines(context.clock);
  const observe = async (): Promise<Observation<ClusterVolume>> => {
    const volume = await getVolume(context, { name, measure: false }, signal);
    const { Operation: operation } = volume;
    const isOwn = operation?.ID === operationId;
    if (isOwn ? operation.State === 'done' : operation?.Follows === operationId) {
      printNotes(context, volume);
      return { result: isOwn ? volume : { ...volume, Operation: undefined } };
    }
    if (!isOwn)
      throw new CliError(
        printable(
          `the operation on ${name} was withdrawn or replaced: see "shoal volume inspect ${shellQuote(name)}"`,
        ),
      );
    const kind = operationName(operation);
    if (operation.State === 'failed')
      throw new CliError(printable(`the ${kind} of ${name} failed: ${operation.Error}`));

    return { lines: new Map([[name, progress.lineOf(volume)]]), result: undefined };
  };
  return waitFor(context, { observe, advice: () => checkWith(`volume inspect ${name}`) }, signal);
}

export function printNotes(context: CommandContext, { Operation }: ClusterVolume): void {
  for (const note of Operation?.Notes ?? []) context.err(`Warning: ${printable(note)}\n`);
}

/** The progress lines of operations, with the byte counts rate-limited. */
export class OperationLines {
  readonly #clock: Clock;
  readonly #shown = new Map<string, { step: string; line: string; atMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  lineOf(volume: ClusterVolume): string {
    const { step, bytes } = operationProgress(volume);
    const atMs = this.#clock.nowMs();
    const shown = this.#shown.get(volume.Name);
    if (shown?.step === step && atMs - shown.atMs < bytesEveryMs) return shown.line;
    const line = `${volume.Name}: ${step}${bytes}`;
    this.#shown.set(volume.Name, { step, line, atMs });
    return line;
  }
}
