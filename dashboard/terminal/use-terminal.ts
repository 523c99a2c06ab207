import type { Terminal } from '@xterm/xterm';
import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import type { TerminalEnd } from '../../proto/http/terminal.ts';
import { useSession } from '../api/session.ts';
import type { Health } from '../model/health.ts';
import { connect } from './connection.ts';

const connecting: Health = { tone: 'busy', label: 'Connecting' };
const connected: Health = { tone: 'good', label: 'Connected' };

interface LiveTerminal {
  /** Undefined until xterm.js has loaded. */
  readonly terminal: Terminal | undefined;
  readonly state: Health;
  readonly notice: string;
  readonly setNotice: (text: string) => void;
  /** Hangs up, and starts another command. */
  readonly setCommand: (words: readonly string[]) => void;
}

/** Draws a terminal into `parent`, and runs a shell in the task until the component is removed. */
export function useTerminal(taskId: string, parent: RefObject<HTMLElement | null>): LiveTerminal {
  const { client, feed } = useSession();
  const [terminal, setTerminal] = useState<Terminal>();
  // Each new array starts its command, even if the words are the same.
  const [command, setCommand] = useState<readonly string[]>([]);
  const [state, setState] = useState(connecting);
  const [notice, setNotice] = useState('');
  useEffect(() => {
    const opening = import('./screen.ts').then(
      ({ openScreen }) => parent.current && openScreen(parent.current),
    );
    opening.then(
      (screen) => setTerminal(screen?.terminal),
      () => {
        setState({ tone: 'bad', label: 'Ended' });
        setNotice('the terminal could not be loaded: reload the page');
      },
    );
    return () => void opening.then((screen) => screen?.dispose()).catch(() => undefined);
  }, [parent]);
  useEffect(() => {
    if (terminal === undefined) return undefined;
    setState(connecting);
    setNotice('');
    // The reset (RIS) waits behind the output of the previous command.
    terminal.write('\u001Bc');
    terminal.focus();
    const onEnded = ({ Ended, ExitCode }: TerminalEnd): void => {
      setState({ tone: ExitCode === 0 ? 'idle' : 'bad', label: 'Ended' });
      setNotice(Ended);
    };
    const onStarted = (): void => {
      setState(connected);
      // The timeline has a new line, for which no event comes.
      feed.notify();
    };
    return connect({ client, taskId, command, terminal, onStarted, onEnded });
  }, [client, feed, taskId, terminal, command]);
  return { terminal, state, notice, setNotice, setCommand };
}
