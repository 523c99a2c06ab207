import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { parse, stringify } from 'yaml';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf, type CommandResult } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';

export const password = 'correct horse battery staple';
export const settings = 'workers = 4';

/** The stack `shop` of stack.yml, deployed with the stock client. */
export class Stack {
  readonly #bed: Testbed;
  readonly #via: Host;
  readonly #image: string;

  /** @param via the manager through which the stack is deployed. */
  constructor(bed: Testbed, via: Host) {
    this.#bed = bed;
    this.#via = via;
    this.#image = `${bed.image.split('/')[0]}/${busyboxImage}`;
  }

  async pushImage(): Promise<void> {
    await loadBusyboxImage(this.#via.engine.socketPath);
    outputOf(await this.#via.dockerOfEngine('tag', busyboxImage, this.#image));
    outputOf(await this.#via.dockerOfEngine('push', this.#image));
  }

  /** Deploys the stack. @param without the name of a service to leave out and prune */
  async deploy(without = ''): Promise<void> {
    const { directory } = this.#via.node;
    const text = await readFile(join(import.meta.dirname, 'stack.yml'), 'utf8');
    const stack = parse(text.replace('${IMAGE}', this.#image), { version: '1.1' });
    Reflect.deleteProperty(stack.services, without);
    const file = join(directory, 'stack.yml');
    await writeFile(file, stringify(stack));
    await writeFile(join(directory, 'password.txt'), password);
    await writeFile(join(directory, 'settings.ini'), settings);
    await this.#via.mustDocker('stack', 'deploy', '--prune', '-c', file, 'shop');
  }

  /** Waits until `docker stack services` shows these lines. */
  async converged(...wanted: readonly string[]): Promise<void> {
    const format = ['--format', '{{.Name}} {{.Replicas}}'];
    const holds = async () => {
      const shown = await this.#via.mustDocker('stack', 'services', 'shop', ...format);
      return shown.split('\n').toSorted().join() === wanted.join() || undefined;
    };
    await eventually('the stack converges', holds, 120_000).catch(async (cause: unknown) => {
      throw new Error(await this.#via.mustDocker('stack', 'ps', '--no-trunc', 'shop'), { cause });
    });
  }

  /** Returns the ids of all the stack's tasks, including finished ones. */
  async tasks(): Promise<readonly string[]> {
    return (await this.#via.mustDocker('stack', 'ps', '-q', 'shop')).split('\n').toSorted();
  }

  /** Runs a script in the container of `service` on host `number`. It needs no Shoal daemon. */
  async run(service: string, number: number, script: string): Promise<CommandResult> {
    const host = this.#bed.host(number);
    const id = outputOf(await host.dockerOfEngine('ps', '-q', '--filter', `name=shop_${service}`));
    return await host.dockerOfEngine('exec', id, 'sh', '-c', `${functions}\n${script}`);
  }

  /**
   * Runs a script in a service's container. @returns its distinct output lines, sorted. @throws
   * unless it exits with 0
   */
  async lines(service: string, number: number, script: string): Promise<readonly string[]> {
    return [...new Set(outputOf(await this.run(service, number, script)).split('\n'))].toSorted();
  }
}

/** For scripts: `get HOST` prints the name of the server that answers, or `failed`; `resolve NAME` prints its addresses. */
const functions = `
get() { busybox printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 "$1" 80 2>/dev/null | busybox tail -n 1 | busybox grep . || echo failed; }
resolve() { busybox nslookup -type=a "$1" | busybox sed -n 's/^Address: \\([0-9.]*\\)$/\\1/p'; }`;
