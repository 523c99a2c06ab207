import type { ContainerLocation } from '../gen/node.ts';
import type { FoundDatabase } from './volume-host.ts';

/** `tooLarge`: the search was cut short, so the layer may hold a database. */
export type LayerDatabases = readonly FoundDatabase[] | 'tooLarge';

/** Examines containers through the kernel, without the engine. Each method returns undefined if it cannot tell. */
export interface ContainerProbe {
  /** Succeeds only if this daemon sees `pid` as a process of that container. */
  locate(
    containerId: string,
    pid: number,
  ): Pick<ContainerLocation, 'layer' | 'pidNamespace'> | undefined;
  /** The pids of each container, by its id. A container that was located in another pid namespace has no entry. */
  processes(
    containers: readonly ContainerLocation[],
  ): Promise<ReadonlyMap<string, readonly number[]> | undefined>;
  /** The databases in the writable layer of a container, which need not run. */
  databases(layer: string, signal: AbortSignal): Promise<LayerDatabases | undefined>;
}
