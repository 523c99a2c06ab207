import { printable } from '../render/text.ts';
import type { CommandContext } from './context.ts';

const drawEveryMs = 200;

/** Without a terminal, work prints its progress at most this often, so quicker work prints none. */
export function printEveryMs({ isBrief }: CommandContext): number {
  return isBrief ? 15_000 : 5000;
}

/** Shows progress on standard error until it is disposed of: in place on a terminal, and otherwise the lines that have changed. */
export function liveLines(context: CommandContext, read: () => readonly string[]): Disposable {
  const screen = context.openScreen();
  const ended = new AbortController();
  const show = async (): Promise<void> => {
    for (let shown: readonly string[] = []; ;) {
      await context.clock.sleep(screen ? drawEveryMs : printEveryMs(context), ended.signal);
      if (ended.signal.aborted) return;
      const lines = read().map((line) => printable(line));
      if (screen) screen.draw(lines);
      else for (const line of lines) if (!shown.includes(line)) context.err(`${line}\n`);
      shown = lines;
    }
  };
  show().catch(() => undefined);
  const end = (): void => {
    ended.abort();
    screen?.draw([]);
    screen?.done();
  };
  return { [Symbol.dispose]: end };
}
