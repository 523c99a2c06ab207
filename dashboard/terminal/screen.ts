// The chunk `terminal.js`. It imports only types from the rest of the dashboard, so that the two share no third file.
import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';

import { allowStyles } from './styles.ts';

export interface Screen {
  readonly terminal: Terminal;
  readonly dispose: () => void;
}

/** Draws a terminal that fills `parent`. */
export function openScreen(parent: HTMLElement): Screen {
  const restoreStyles = allowStyles();
  const { fontFamily, fontSize, color, backgroundColor } = getComputedStyle(parent);
  const terminal = new Terminal({
    fontFamily,
    fontSize: Number.parseFloat(fontSize),
    theme: { foreground: color, background: backgroundColor, selectionBackground: '#2f5d73' },
    minimumContrastRatio: 4.5,
    scrollback: 5000,
  });
  // Output must not make links (OSC 8) or use the clipboard (OSC 52).
  for (const code of [8, 52]) terminal.parser.registerOscHandler(code, () => true);
  terminal.attachCustomKeyEventHandler((event) => isForTask(terminal, event));
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(parent);
  fit.fit();
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(parent);
  const dispose = (): void => {
    observer.disconnect();
    terminal.dispose();
    restoreStyles();
  };
  return { terminal, dispose };
}

/** False for the keys that copy, paste and move the focus, which the browser handles. */
function isForTask(terminal: Terminal, event: KeyboardEvent): boolean {
  const { ctrlKey, shiftKey, altKey, type } = event;
  const key = event.key.toLowerCase();
  if (key === 'tab') return !shiftKey;
  if (!ctrlKey || altKey || navigator.userAgent.includes('Mac')) return true;
  if (key === 'v') return false;
  if (key !== 'c' || !(shiftKey || terminal.hasSelection())) return true;
  event.preventDefault();
  if (type === 'keydown' && terminal.hasSelection()) {
    navigator.clipboard.writeText(terminal.getSelection()).catch(() => undefined);
    // The next Ctrl+C interrupts again.
    terminal.clearSelection();
  }
  return false;
}
