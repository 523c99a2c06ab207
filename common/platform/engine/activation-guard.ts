import { readdirSync, readFileSync, readlinkSync, realpathSync, statSync } from 'node:fs';

import { unlessThrown } from '../../pure/errors.ts';
import { EngineProcess } from './engine-process.ts';

/** The flags of a listening socket in /proc/net/unix. */
const listeningFlags = '00010000';

/**
 * Keeps this process from starting an engine that the operator has stopped. After `systemctl stop docker`, systemd still listens on the
 * engine's socket, and a connection would start the engine again. The guard closes only after it has seen `dockerd` serve the socket,
 * so an engine that is meant to start on demand still does.
 */
export class ActivationGuard {
  readonly #socketPath: string;
  readonly #proc: string;
  readonly #engine: EngineProcess;
  /** The socket file's identity, and the link target of its listener if systemd holds that. */
  #socket: { readonly file: string; readonly listener: string | undefined } | undefined;
  /** The path under /proc of the engine's descriptor of the listener, as last seen. */
  #descriptor: string | undefined;

  constructor(socketPath: string, proc = '/proc') {
    this.#socketPath = socketPath;
    this.#proc = proc;
    this.#engine = new EngineProcess(proc);
  }

  /**
   * Call this before each connection. A stopping engine closes its listener first, and counts as stopped from then on.
   * @returns the error to fail the connection with; undefined when the caller may connect
   */
  refusal(): Error | undefined {
    const listener = this.#listener();
    if (listener === undefined) return undefined;
    if (this.#descriptor !== undefined && target(this.#descriptor) === listener) return undefined;
    const root = this.#engine.find();
    const found = root && descriptorOf(root.replace(/\/root$/, ''), listener);
    this.#descriptor = found ?? this.#descriptor;
    if (found !== undefined || this.#descriptor === undefined) return undefined;
    return Object.assign(new Error('the engine is stopped'), { code: 'ECONNREFUSED' });
  }

  #listener(): string | undefined {
    const stats = unlessThrown(() => statSync(this.#socketPath));
    if (stats === undefined) return undefined;
    const file = `${stats.ino} ${stats.ctimeMs}`;
    if (this.#socket?.file !== file) this.#socket = { file, listener: this.#findListener() };
    return this.#socket.listener;
  }

  #findListener(): string | undefined {
    const path = unlessThrown(() => realpathSync(this.#socketPath));
    const table = unlessThrown(() => readFileSync(`${this.#proc}/net/unix`, 'utf8')) ?? '';
    return table
      .split('\n')
      .map((line) => line.split(/ +/))
      .filter(([, , , flags, , , , bound]) => flags === listeningFlags && bound?.startsWith('/'))
      .filter((row) => unlessThrown(() => realpathSync(row[7] ?? '')) === path)
      .map((row) => `socket:[${row[6] ?? ''}]`)
      .find((listener) => descriptorOf(`${this.#proc}/1`, listener) !== undefined);
  }
}

/** @param folder a process's folder under /proc */
function descriptorOf(folder: string, listener: string): string | undefined {
  const names = unlessThrown(() => readdirSync(`${folder}/fd`)) ?? [];
  return names.map((name) => `${folder}/fd/${name}`).find((path) => target(path) === listener);
}

function target(link: string): string | undefined {
  return unlessThrown(() => readlinkSync(link));
}
