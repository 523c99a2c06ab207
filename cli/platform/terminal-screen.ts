import type { ProgressScreen } from '../commands/context.ts';

/** The terminal operations that the progress display uses. */
export interface Terminal {
  readonly columns: number;
  readonly rows: number;
  write(text: string): unknown;
}

/** Fallback size for a terminal that does not report its own, such as a serial line. */
const usualColumns = 80;
const usualRows = 24;

/**
 * Redraws lines in place with a few widely supported ANSI escape sequences.
 *
 * A library for this would load character-width tables, which takes longer than a whole CLI
 * command. Instead the caller truncates lines to the terminal width, so that none wraps.
 */
export class TerminalScreen implements ProgressScreen {
  readonly #terminal: Terminal;
  #drawn: readonly string[] = [];

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  columns(): number {
    return this.#terminal.columns || usualColumns;
  }

  rows(): number {
    return this.#terminal.rows || usualRows;
  }

  draw(lines: readonly string[]): void {
    // Draw at most one screen, because the cursor cannot move up to lines that have scrolled off.
    const shown = lines.slice(0, Math.max(1, this.rows() - 1));
    if (shown.join('\n') === this.#drawn.join('\n')) return;
    const up = this.#drawn.length === 0 ? '' : `\u001b[${String(this.#drawn.length)}A`;
    const text = shown.map((line) => `${line}\u001b[K\n`).join('');
    this.#terminal.write(`${up}${text}\u001b[J`);
    this.#drawn = shown;
  }

  done(): void {
    this.#drawn = [];
  }
}
