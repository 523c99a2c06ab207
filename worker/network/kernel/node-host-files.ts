import { lstatSync, readdirSync, readFileSync, watch } from 'node:fs';

import { unlessThrown } from '../../../common/pure/errors.ts';
import type { HostFiles } from '../host-files.ts';

export class NodeHostFiles implements HostFiles {
  read(path: string): string {
    return unlessThrown(() => readFileSync(path, 'utf8')) ?? '';
  }

  stamp(path: string): string {
    const stats = unlessThrown(() => lstatSync(path, { throwIfNoEntry: false }));
    if (stats === undefined) return '';
    const names = stats.isDirectory() ? (unlessThrown(() => readdirSync(path)) ?? []) : [];
    return [stats.ctimeMs, ...names.map((name) => this.stamp(`${path}/${name}`))].join();
  }

  watch(paths: readonly string[], written: () => void): Disposable {
    const watchers = paths.flatMap(
      (path) =>
        unlessThrown(() => watch(path, { persistent: false }, written).on('error', written)) ?? [],
    );
    return {
      [Symbol.dispose]: () => {
        for (const watcher of watchers) watcher.close();
      },
    };
  }
}
