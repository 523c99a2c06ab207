// Chooses which progress lines of a release are printed without a terminal.
import { workOf } from '../../../common/pure/text/progress-text.ts';
import type { ServiceProgress } from '../../../proto/http/stacks.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';
import { printEveryMs } from '../live-lines.ts';
import { progressLine } from './render/progress.ts';

type Note = (progress: ServiceProgress) => void;

/** A line that returns within this time is not printed again. */
const repeatMs = 10_000;

export function progressNotes(context: CommandContext): Note {
  return context.isBrief ? outcomeNotes(context) : stepNotes(context);
}

/** Prints that a service is ready or done, and any other state only once it has lasted and has a reason. */
function outcomeNotes(context: CommandContext): Note {
  const shown = new Set<string>();
  const quiet = new Map<string, { state: string; sinceMs: number }>();
  return (progress) => {
    const { Name, State: state, Message } = progress;
    const nowMs = context.clock.nowMs();
    if (quiet.get(Name)?.state !== state) quiet.set(Name, { state, sinceMs: nowMs });
    const isOutcome = (state === 'ready' || state === 'done') && !Message;
    const isSlow =
      Message !== '' && nowMs - (quiet.get(Name)?.sinceMs ?? 0) >= printEveryMs(context);
    const line = progressLine(progress);
    if (shown.has(line) || state === 'restored' || !(isOutcome || isSlow)) return;
    shown.add(line);
    quiet.set(Name, { state, sinceMs: nowMs });
    context.err(`${printable(line)}\n`);
  };
}

/** Prints a service's new lines at once, and an earlier one or an amount once the last has stood for a while. */
function stepNotes(context: CommandContext): Note {
  const shown = new Set<string>();
  const last = new Map<string, { line: string; atMs: number; printedAtMs: number }>();
  return (progress) => {
    const line = progressLine(progress);
    const known = last.get(progress.Name);
    const atMs = context.clock.nowMs();
    // A task's message follows the count of the tasks.
    const message = line.replace(/\d+ of \d+ tasks?/, '');
    if (known?.line !== line) {
      const isAmount = workOf(message) !== message;
      if (known && isAmount && atMs - known.printedAtMs < printEveryMs(context)) return;
      if (shown.has(line) && atMs - (known?.atMs ?? 0) < repeatMs) return;
      context.err(`${printable(line)}\n`);
    }
    shown.add(line);
    const printedAtMs = known?.line === line ? known.printedAtMs : atMs;
    last.set(progress.Name, { line, atMs, printedAtMs });
  };
}
