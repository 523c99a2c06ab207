import type { FakeKernel } from '../lib/fake-kernel/fake-kernel.ts';
import type { MemoryDisk } from '../lib/memory-disk.ts';
import type { VirtualProxyProcess } from '../lib/virtual-proxy.ts';
import type { NodeLink } from './links.ts';
import type { MemoryFiles } from '../lib/memory-files.ts';

/** What a daemon, and the network, know of the machine of a node. */
export interface Machine {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  readonly link: NodeLink;
  readonly proxy: VirtualProxyProcess;
  readonly kernel: FakeKernel;
  readonly disk: MemoryDisk;
  /** The tmpfs that holds secrets and configs. */
  readonly files: MemoryFiles;
  /** What its wall clock is wrong by, milliseconds. */
  readonly skewMs: number;
  /** False after a power cut. */
  readonly isOn: boolean;
  /** Ids of the sessions that its daemons had, oldest first. */
  readonly sessionIds: string[];
}
