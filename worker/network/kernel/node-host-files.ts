import { lstatSync, readdirSync, readFileSync, watch } from 'node:fs';

import { attempt } from '../../../common/platform/engine/engine-process.ts';
import type { HostFiles } from '../host-files.ts';

export class NodeHostFiles implements HostFiles {
  read(path: string): string {
    return attempt(() => readFileSync(path, 'utf8')) ?? '';
  }

  stamp(path: string): string {
    const stats = attempt(() => lstatSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return '';
    const names = stats.isDirectory() ? (attempt(() => readdirSync(path)) ?? []) : [];
    return [stats.ctimeMs, ...names.map((name) => this.stamp(`${path}/${name}`))].join();
  }

  watch(paths: readonly string[], written: () => void): Disposable {
    const watchers = paths.flatMap(
      (path) =>
        attempt(() => watch(path, { persistent: false }, written).on('error', written)) ?? [],
    );
    return {
      [Symbol.dispose]: () => {
        for (const watcher of watchers) watcher.close();
      },
    };
  }
}
