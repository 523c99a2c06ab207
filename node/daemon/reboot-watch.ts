import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Clock } from '../../common/ports/clock.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { NodeDescription } from '../../proto/gen/objects.ts';
import type { PublishedPorts } from '../../worker/proxy/port.ts';

const pollMs = 60_000;
const librariesMax = 8;
/** A line of `/proc/PID/maps` with the code of a deleted library. Shoal's own Node.js, which each upgrade replaces, has no such name. */
const deletedLibrary = /^\S+ ..x. .*\/([^/\n]+?\.so(?:\.\d+)*)(?:[.;][^/\n]*)? \(deleted\)$/gm;

/** Finds the updates of the host that take effect only with a reboot. */
export class RebootWatch {
  report: Pick<NodeDescription, 'replacedLibraries' | 'rebootRequired'> = {
    replacedLibraries: [],
    rebootRequired: false,
  };
  readonly #proxy: Pick<PublishedPorts, 'stats' | 'status'>;
  readonly #root: string;

  /** @param root the directory that holds `proc` and `run` */
  constructor(proxy: Pick<PublishedPorts, 'stats' | 'status'>, root = '') {
    this.#proxy = proxy;
    this.#root = root;
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(clock: Clock, changed: () => void, signal: AbortSignal): Promise<void> {
    // The proxy's process id is known once it has responded.
    await orUndefined(this.#proxy.stats(signal));
    for (;;) {
      const before = JSON.stringify(this.report);
      await this.refresh();
      if (JSON.stringify(this.report) !== before) changed();
      await clock.sleep(pollDelayMs(clock, pollMs), signal);
    }
  }

  async refresh(): Promise<void> {
    const read = (pid: number | string): Promise<string> =>
      readFile(`${this.#root}/proc/${pid}/maps`, 'utf8').catch(() => '');
    const maps = await Promise.all(['self', this.#proxy.status().pid].map(read));
    const names = new Set(
      Array.from(maps.join('\n').matchAll(deletedLibrary), ([, name = '']) => name),
    );
    this.report = {
      replacedLibraries: [...names].toSorted().slice(0, librariesMax),
      rebootRequired: existsSync(`${this.#root}/run/reboot-required`),
    };
  }
}
