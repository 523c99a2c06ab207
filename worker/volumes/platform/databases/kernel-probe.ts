import { readlinkSync } from 'node:fs';
import { lstat, readdir, readFile } from 'node:fs/promises';
import { readKernelFile } from '../../../../common/platform/host-gauges.ts';
import { unlessThrown } from '../../../../common/pure/errors.ts';
import type { ContainerLocation } from '../../../../proto/gen/node.ts';
import type { ContainerProbe } from '../../../../proto/ports/container-probe.ts';
import { unless } from '../file-errors.ts';
import { inStoppedLayer, layerIn } from './find-databases.ts';

/** Recognises a container's processes by its id in their cgroups, so neither a reused pid nor a reboot misleads it. */
export class KernelProbe implements ContainerProbe {
  readonly #proc: string;
  readonly #pidNamespace: string | undefined;

  constructor(proc = '/proc') {
    this.#proc = proc;
    this.#pidNamespace = unlessThrown(() => readlinkSync(`${proc}/self/ns/pid`));
  }

  locate(containerId: string, pid: number): ReturnType<ContainerProbe['locate']> {
    const layer = layerIn(readKernelFile(`${this.#proc}/${pid}/mountinfo`));
    const isOwn = readKernelFile(`${this.#proc}/${pid}/cgroup`).includes(containerId);
    const pidNamespace = this.#pidNamespace;
    return isOwn && layer && pidNamespace ? { layer, pidNamespace } : undefined;
  }

  async processes(
    containers: readonly ContainerLocation[],
  ): ReturnType<ContainerProbe['processes']> {
    const visible = containers.filter(({ pidNamespace }) => pidNamespace === this.#pidNamespace);
    const found = new Map(visible.map(({ containerId }) => [containerId, new Array<number>()]));
    try {
      for (const pid of (await readdir(this.#proc)).map(Number).filter(Boolean)) {
        const path = `${this.#proc}/${pid}/cgroup`;
        const listing = await unless(['ENOENT', 'ESRCH'], readFile(path, 'latin1'));
        // Only a zombie can be in a deleted cgroup.
        for (const id of new Set(listing?.match(/[\da-f]{64}(?!.*\(deleted\))/g)))
          found.get(id)?.push(pid);
      }
      return found;
    } catch {
      return undefined;
    }
  }

  async databases(layer: string, signal: AbortSignal): ReturnType<ContainerProbe['databases']> {
    try {
      const found = await inStoppedLayer(layer, signal);
      // The search finds nothing in a missing layer, as on a disk that is not mounted.
      return (await lstat(layer)).isDirectory() ? found : undefined;
    } catch {
      signal.throwIfAborted();
      return undefined;
    }
  }
}
