import type { WebSocket } from 'ws';

import type { Clock } from '../../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import {
  type TerminalEnd,
  terminalInputWindowBytes,
  type TerminalServerMessage,
  type TerminalSize,
} from '../../../proto/http/terminal.ts';
import { parseObject } from '../../httpapi/shapes/container-networks.ts';
import type { Attached, TaskShell } from './task-shell.ts';

/** Output that the client has not confirmed. A browser buffers whatever arrives, so TCP alone would not slow a task down. */
export const terminalOutputWindowBytes = 131_072;
/** A client that has not answered a ping, or sent its first message, by the next ping is gone. */
export const terminalPingMs = 15_000;

/** Relays between a WebSocket and a shell. See `proto/http/terminal.ts`. */
export class TerminalSession {
  readonly #socket: WebSocket;
  readonly #clock: Clock;
  readonly #ended = new AbortController();
  /** Resolves with the command, or with undefined if the session ends first. */
  readonly #command = Promise.withResolvers<readonly string[] | undefined>();
  /** Resolves when something has changed that one of the loops may wait for. */
  #changed = Promise.withResolvers<void>();
  /** The size that the terminal has yet to get. */
  #size: TerminalSize | undefined;
  readonly #input: Buffer[] = [];
  #inputBytes = 0;
  #outputBytes = 0;
  #hasCommand = false;
  #hasAnswered = true;

  constructor(socket: WebSocket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    socket.on('message', (data: Buffer, isBinary) => {
      if (!this.#isOpen()) return;
      const problem = isBinary ? this.#takeInput(data) : this.#takeControl(data.toString());
      if (problem !== undefined) this.#end({ Ended: problem });
      this.#wake();
    });
    socket.on('pong', () => (this.#hasAnswered = true));
    // `ws` closes the connection after an error.
    for (const event of ['error', 'close'])
      socket.on(event, () => {
        this.#end(undefined);
      });
  }

  /** Resolves once the process has ended or has been hung up. */
  async run(openShell: () => TaskShell): Promise<void> {
    const watching = this.#watch().catch(() => undefined);
    try {
      using shell = openShell();
      const command = await this.#command.promise;
      if (command !== undefined) await this.#relay(shell, await shell.start(command));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#end({ Ended: error.message });
    } finally {
      this.#end({ Ended: 'internal error; the daemon log has the details' });
      await watching;
    }
  }

  async #relay(shell: TaskShell, exec: Attached): Promise<void> {
    this.#send({ Started: true });
    // The first resize also waits for the process, which a hang-up could otherwise miss.
    const sized = this.#resize(shell, exec);
    void sized.then(() => this.#relayInput(exec)).catch(() => undefined);
    void sized.then(() => this.#relaySizes(shell, exec));
    const output = this.#relayOutput(exec);
    await Promise.race([output, this.#until(() => false)]);
    if (this.#isOpen()) {
      const outcome = await shell.outcome(exec);
      this.#end(outcome);
      if (outcome.ExitCode !== undefined) return;
    }
    await sized;
    await shell.hangUp(exec);
  }

  /** Discards the output after the session's end: a process with unread output may be unable to exit. */
  async #relayOutput({ output }: Attached): Promise<void> {
    for await (const piece of output) {
      if (!this.#isOpen()) continue;
      this.#outputBytes += piece.length;
      const sent = this.#write(piece);
      await this.#until(() => this.#outputBytes < terminalOutputWindowBytes);
      await sent;
    }
  }

  async #relayInput({ input }: Attached): Promise<void> {
    while (await this.#until(() => this.#input.length > 0)) {
      const bytes = Buffer.concat(this.#input.splice(0));
      await input.write(bytes);
      this.#inputBytes -= bytes.length;
      await this.#write(JSON.stringify({ Ack: bytes.length }));
    }
  }

  async #relaySizes(shell: TaskShell, exec: Attached): Promise<void> {
    while (await this.#until(() => this.#size !== undefined)) await this.#resize(shell, exec);
  }

  /** A resize fails if the process has ended, which its output shows too. */
  async #resize(shell: TaskShell, exec: Attached): Promise<void> {
    const size = this.#size;
    this.#size = undefined;
    if (size !== undefined) await shell.resize(exec, size).catch(() => undefined);
  }

  async #watch(): Promise<void> {
    do {
      this.#hasAnswered = false;
      this.#socket.ping();
      await this.#clock.sleep(terminalPingMs, this.#ended.signal);
    } while (this.#isAlive());
    this.#socket.terminate();
  }

  #isAlive(): boolean {
    return this.#hasAnswered && this.#hasCommand;
  }

  /** Returns what is wrong with the message. */
  #takeInput(bytes: Buffer): string | undefined {
    this.#inputBytes += bytes.length;
    if (this.#inputBytes > terminalInputWindowBytes)
      return `more than ${terminalInputWindowBytes} bytes of input were not confirmed`;
    // The copy releases the larger buffer that the message is a part of.
    if (bytes.length > 0) this.#input.push(Buffer.from(bytes));
    return undefined;
  }

  /** Returns what is wrong with the message. */
  #takeControl(text: string): string | undefined {
    const { Ack, Rows, Columns, Command = [] } = parseObject(text);
    if (isCount(Ack, this.#outputBytes)) {
      this.#outputBytes -= Ack;
      return undefined;
    }
    if (!isCount(Rows, 65_535) || !isCount(Columns, 65_535))
      return 'a text message must be JSON with Rows and Columns from 1 to 65535, or with the Ack of received bytes';
    if (!Array.isArray(Command) || !Command.every((word) => typeof word === 'string'))
      return 'Command must be a list of strings';
    this.#size = { Rows, Columns };
    this.#hasCommand = true;
    this.#command.resolve(Command);
    return undefined;
  }

  /** Waits for `condition`. Returns false if the session ends first. */
  async #until(condition: () => boolean): Promise<boolean> {
    while (this.#isOpen() && !condition()) await this.#changed.promise;
    return this.#isOpen();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  #isOpen(): boolean {
    return !this.#ended.signal.aborted;
  }

  #send(message: TerminalServerMessage): void {
    this.#socket.send(JSON.stringify(message));
  }

  /** Resolves when the kernel has the message, or the connection is closed. */
  #write(data: string | Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      this.#socket.send(data, () => {
        resolve();
      });
    });
  }

  #end(last: TerminalEnd | undefined): void {
    if (!this.#isOpen()) return;
    this.#ended.abort(new ShoalError('cancelled', 'the terminal has ended'));
    this.#command.resolve(undefined);
    this.#wake();
    if (last === undefined) return;
    this.#send(last);
    this.#socket.close(1000);
  }
}

function isCount(value: unknown, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= max;
}
