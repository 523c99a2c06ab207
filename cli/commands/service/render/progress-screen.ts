import { type ProgressStep, reportedSlotsMax } from './progress.ts';
import type { SlotView } from './slots.ts';
import { printable } from '../../../render/text.ts';

/** The task states that lead to `running`, in order. */
const stateOrder: readonly string[] = [
  'new',
  'allocated',
  'pending',
  'assigned',
  'accepted',
  'preparing',
  'ready',
  'starting',
  'running',
];

/** The longest name of a state, in characters. */
const stateWidth = 9;

const barWidthMax = 50;

/** The narrowest progress bar; with less space only the state is shown. */
const barWidthMin = 10;

/**
 * Renders the progress display of a converging service: the task count, a bar or error for each
 * task, and what the CLI is waiting for.
 */
export function progressScreen(step: ProgressStep, columns: number): readonly string[] {
  const shown = step.wanted <= reportedSlotsMax ? step.slots : [];
  const total = String(step.wanted);
  const keyWidth = Math.max(0, ...shown.map((slot) => slot.key.length));
  const rows = shown.map((slot) => {
    const name = `${slot.key.padStart(keyWidth)}${slot.live?.slot === 0 ? '' : `/${total}`}: `;
    return name + slotText(slot, columns - name.length);
  });
  const { rollbackCause } = step.progress;
  const rollback = rollbackCause === undefined ? [] : [`rollback: ${rollbackCause}`];
  const notes = [step.progress.news ?? '', step.progress.note].filter(Boolean);
  return [step.progress.overall, ...rows, ...rollback, ...notes].map((line) =>
    clip(printable(line), columns),
  );
}

function slotText(slot: SlotView, columns: number): string {
  const newest = slot.live ?? slot.tasks[0];
  if (newest === undefined) return '';
  const failed = slot.tasks.find((task) => task.error !== '');
  if (failed !== undefined && !slot.isRunning) return `${failed.state}: ${failed.error}`;
  const state = newest.state.padEnd(stateWidth);
  const width = Math.min(barWidthMax, columns - stateWidth - 3);
  return width < barWidthMin ? newest.state : `${state} ${bar(newest.state, width)}`;
}

function bar(state: string, width: number): string {
  const done = Math.floor((width * (stateOrder.indexOf(state) + 1)) / stateOrder.length);
  return `[${`${'='.repeat(done)}>`.slice(-width).padEnd(width)}]`;
}

/**
 * Truncates a line to the terminal width, because a wrapped line would break the redraw. Non-ASCII
 * characters count as two columns.
 */
export function clip(line: string, columns: number): string {
  let width = 0;
  let end = 0;
  for (const character of line) {
    width += character <= '~' ? 1 : 2;
    if (width > columns) return `${line.slice(0, Math.max(0, end - 1))}…`;
    end += character.length;
  }
  return line;
}
