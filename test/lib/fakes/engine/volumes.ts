import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** The engine's local volumes, as real directories. */
export class FakeVolumes {
  readonly #root: string;
  readonly #volumes = new Map<string, object>();

  constructor(root: string) {
    this.#root = root;
  }

  /** Handles a request for `/volumes/NAME`, or for `/volumes`. Returns the status and the body. */
  handle(method: string, name: string | undefined, body: string): [number, object?] {
    if (name === undefined) return [200, { Volumes: [...this.#volumes.values()] }];
    if (method === 'POST') {
      const { Name, Labels } = JSON.parse(body);
      const Mountpoint = join(this.#root, Name, '_data');
      mkdirSync(Mountpoint, { recursive: true });
      this.#volumes.set(Name, { Name, Labels, Mountpoint, Driver: 'local', Scope: 'local' });
      return [201, this.#volumes.get(Name)];
    }
    if (!this.#volumes.has(name)) return [404, { message: `get ${name}: no such volume` }];
    if (method === 'GET') return [200, this.#volumes.get(name)];
    this.#volumes.delete(name);
    rmSync(join(this.#root, name), { recursive: true });
    return [204];
  }
}
