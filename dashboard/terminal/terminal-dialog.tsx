import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { capitalize } from '../../common/pure/text/phrases.ts';
import { messageOf } from '../api/client.ts';
import { Badge } from '../components/badge.tsx';
import { commandWords } from '../model/command-words.ts';
import { TerminalKeys } from './terminal-keys.tsx';
import { useTerminal } from './use-terminal.ts';

export interface TerminalTarget {
  readonly taskId: string;
  readonly name: string;
}

interface TerminalDialogProps {
  readonly target: TerminalTarget;
  readonly onClose: () => void;
}

/** A shell in a task. Closing the dialog ends the shell. */
export function TerminalDialog({ target, onClose }: TerminalDialogProps): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const parent = useRef<HTMLDivElement>(null);
  const { terminal, state, notice, setNotice, setCommand } = useTerminal(target.taskId, parent);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const submit = (event: SubmitEvent & { readonly currentTarget: HTMLFormElement }): void => {
    event.preventDefault();
    try {
      setCommand(commandWords(event.currentTarget.querySelector('input')?.value ?? ''));
    } catch (error) {
      setNotice(messageOf(error));
    }
  };
  const title = `Shell in ${target.name}`;
  return (
    <dialog ref={dialog} class="terminal-dialog" aria-label={title} onClose={onClose}>
      <div class="terminal-head">
        <h2>{title}</h2>
        <span role="status">
          <Badge health={state} />
        </span>
        <form onSubmit={submit}>
          <input
            class="mono"
            aria-label="Command"
            placeholder="Another command"
            autocapitalize="none"
            autocomplete="off"
            spellcheck={false}
          />
          <button type="submit">Run</button>
        </form>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </div>
      {notice !== '' && (
        <p class={`notice ${state.tone === 'idle' ? 'idle' : 'bad'}`} role="alert">
          {capitalize(notice)}
        </p>
      )}
      <div class="terminal-frame">
        <div ref={parent} class="terminal-screen" />
      </div>
      <TerminalKeys terminal={terminal} onProblem={setNotice} />
    </dialog>
  );
}
