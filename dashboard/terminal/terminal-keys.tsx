import type { Terminal } from '@xterm/xterm';
import type { VNode } from 'preact';

interface TerminalKeysProps {
  readonly terminal: Terminal | undefined;
  readonly onProblem: (text: string) => void;
}

/** The keys that a phone's keyboard lacks, the clipboard, and the option for screen readers. */
export function TerminalKeys({ terminal, onProblem }: TerminalKeysProps): VNode {
  const button = (label: string, act: (terminal: Terminal) => unknown, text = label): VNode => (
    <button
      type="button"
      aria-label={label}
      onClick={() => {
        if (terminal !== undefined) act(terminal);
        terminal?.focus();
      }}
    >
      {text}
    </button>
  );
  const refused = (): void => onProblem('The browser does not allow the use of the clipboard');
  const copy = (from: Terminal): Promise<void> =>
    navigator.clipboard.writeText(from.getSelection() || wholeText(from)).catch(refused);
  const paste = (into: Terminal): Promise<void> =>
    navigator.clipboard.readText().then((text) => into.paste(text), refused);
  return (
    <div class="terminal-keys">
      <div class="terminal-touch">
        {button('Esc', (each) => each.input('\u001B'))}
        {button('Tab', (each) => each.input('\t'))}
        {button('Ctrl+C', (each) => each.input('\u0003'))}
        {button('Ctrl+D', (each) => each.input('\u0004'))}
        {button('Up', (each) => arrow(each, 'A'), '↑')}
        {button('Down', (each) => arrow(each, 'B'), '↓')}
      </div>
      {button('Copy', copy)}
      {button('Paste', paste)}
      <span class="detail wide">Shift+Tab leaves the terminal.</span>
      <label class="toggle">
        <input
          type="checkbox"
          onChange={({ currentTarget }) => {
            if (terminal !== undefined) terminal.options.screenReaderMode = currentTarget.checked;
          }}
        />
        Screen reader
      </label>
    </div>
  );
}

function arrow(terminal: Terminal, letter: string): void {
  terminal.input(`\u001B${terminal.modes.applicationCursorKeysMode ? 'O' : '['}${letter}`);
}

function wholeText(terminal: Terminal): string {
  terminal.selectAll();
  const text = terminal.getSelection();
  terminal.clearSelection();
  return text.trimEnd();
}
