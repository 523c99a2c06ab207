import type { Terminal } from '@xterm/xterm';

import type {
  TerminalClientMessage,
  TerminalEnd,
  terminalInputWindowBytes,
  terminalProtocol,
  TerminalServerMessage,
} from '../../proto/http/terminal.ts';
import { type Client, messageOf } from '../api/client.ts';

const protocol: typeof terminalProtocol = 'shoal.terminal.v1';
const windowBytes: typeof terminalInputWindowBytes = 65_536;
/** Typed and pasted bytes that may wait for a task that does not read. Output can make the terminal send reports, so input needs a limit too. */
const maxWaitingBytes = 16_777_216;

interface Connection {
  readonly client: Client;
  readonly taskId: string;
  readonly command: readonly string[];
  readonly terminal: Terminal;
  readonly onStarted: () => void;
  readonly onEnded: (end: TerminalEnd) => void;
}

/** Runs a command in a task, on `terminal`. Returns a function that hangs up. */
export function connect(connection: Connection): () => void {
  const { client, taskId, command, terminal, onStarted, onEnded } = connection;
  const socket = client.webSocket(`/shoal/tasks/${taskId}/terminal`, protocol);
  socket.binaryType = 'arraybuffer';
  const closed = new AbortController();
  const { signal } = closed;
  const send = (message: TerminalClientMessage): void => {
    if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
  };
  const end = (reason: TerminalEnd): void => {
    if (signal.aborted) return;
    closed.abort();
    socket.close();
    onEnded(reason);
  };
  const input = new InputQueue(socket);
  const type = (bytes: Uint8Array<ArrayBuffer>): void => {
    if (!input.add(bytes)) end({ Ended: 'more than 16 MiB of input waited for the task' });
  };
  const size = (): { Rows: number; Columns: number } => ({
    Rows: terminal.rows,
    Columns: terminal.cols,
  });
  const listeners = [
    terminal.onData((text) => type(new TextEncoder().encode(text))),
    terminal.onBinary((text) => type(Uint8Array.from(text, (each) => each.charCodeAt(0)))),
    terminal.onResize(() => send(size())),
  ];
  signal.addEventListener('abort', () => listeners.forEach((each) => each.dispose()));
  const receive = ({ data }: MessageEvent<string | ArrayBuffer>): void => {
    if (typeof data !== 'string') {
      terminal.write(new Uint8Array(data), () => send({ Ack: data.byteLength }));
      return;
    }
    const message = JSON.parse(data) as TerminalServerMessage;
    if ('Ended' in message) end(message);
    else if ('Ack' in message) input.allow(message.Ack);
    else {
      input.allow(windowBytes);
      onStarted();
    }
  };
  socket.addEventListener('open', () => send({ ...size(), Command: command }), { signal });
  socket.addEventListener('message', receive, { signal });
  socket.addEventListener('close', () => void whyClosed(client).then(end), { signal });
  return () => {
    closed.abort();
    socket.close();
  };
}

/** A browser does not say why a WebSocket failed. A request does, and leads to the login if the token is no longer valid. */
async function whyClosed(client: Client): Promise<TerminalEnd> {
  try {
    await client.get('/shoal/whoami');
    return { Ended: 'the connection was lost, or a proxy does not pass WebSockets' };
  } catch (error) {
    return { Ended: messageOf(error) };
  }
}

/** Sends input no faster than the server confirms it. */
class InputQueue {
  readonly #socket: WebSocket;
  readonly #waiting: Uint8Array<ArrayBuffer>[] = [];
  #waitingBytes = 0;
  #allowedBytes = 0;

  constructor(socket: WebSocket) {
    this.#socket = socket;
  }

  /** Returns false if too much waits. */
  add(bytes: Uint8Array<ArrayBuffer>): boolean {
    this.#waitingBytes += bytes.length;
    if (this.#waitingBytes > maxWaitingBytes) return false;
    this.#waiting.push(bytes);
    this.allow(0);
    return true;
  }

  allow(byteCount: number): void {
    this.#allowedBytes += byteCount;
    while (this.#allowedBytes > 0) {
      const bytes = this.#waiting.shift();
      if (bytes === undefined) return;
      const piece = bytes.subarray(0, this.#allowedBytes);
      if (piece.length < bytes.length) this.#waiting.unshift(bytes.subarray(piece.length));
      this.#allowedBytes -= piece.length;
      this.#waitingBytes -= piece.length;
      this.#socket.send(piece);
    }
  }
}
