import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { FakeKernel } from '../../lib/fakes/kernel/fake-kernel.ts';
import type { MemoryDisk } from '../../lib/fakes/memory-disk.ts';
import type { VirtualProxyProcess } from '../../lib/worker/virtual-proxy.ts';
import type { NodeLink } from '../network/links.ts';
import type { MemoryFiles } from '../../lib/fakes/memory-files.ts';
import type { Incarnation } from './incarnation.ts';
import type { NodeSpace } from './node-space.ts';
import type { NodeCopies } from '../volumes/node-copies.ts';
import type { ContainerProbe } from '../../../proto/ports/container-probe.ts';

/** The parts of a simulated machine that its daemon and the network use. */
export interface Machine {
  readonly index: number;
  readonly name: string;
  readonly address: string;
  readonly link: NodeLink;
  readonly proxy: VirtualProxyProcess;
  readonly engine: FakeEngine;
  readonly kernel: FakeKernel;
  readonly disk: MemoryDisk;
  readonly space: NodeSpace;
  /** The tmpfs that holds secrets and configs. */
  readonly files: MemoryFiles;
  readonly volumes: NodeCopies;
  readonly containerProbe: ContainerProbe | undefined;
  /** Extra latency of each disk call, at most, in virtual milliseconds. */
  readonly diskSlowMs: number;
  /** Paused while the machine's containers stand still. */
  readonly processes: Incarnation;
  /** Paused while the machine's disk hangs. */
  readonly storage: Incarnation;
  /** Set while the machine is short of CPU time. It may pause the daemon that has woken up. */
  readonly wokeUp: ((daemon: { pause(): void; resume(): void }) => void) | undefined;
  /** The offset of the machine's wall clock from the true time, in milliseconds. */
  readonly skewMs: number;
  /** How often the machine has lost power. */
  readonly boots: number;
  /** True while the machine has power. */
  readonly isOn: boolean;
  /** The ids of all dispatcher sessions that this machine's daemons have had, oldest first. */
  readonly sessionIds: string[];
}
