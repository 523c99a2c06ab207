import { ShoalError } from '../../../../common/pure/errors.ts';
import type {
  CopySpec,
  CopyStep,
  LocalCopy,
  StandbyHost,
} from '../../../../proto/ports/standby-host.ts';
import { ModelCopy } from './copy.ts';
import { demand, steps } from './steps.ts';

/** These wait for as long as DRBD holds writes. */
const writingSteps = new Set(['format', 'mount', 'unmount', 'grow', 'resize', 'secondary']);

/** One machine of a `DrbdNetwork`. */
export class ModelHost implements StandbyHost {
  readonly stored = new Map<string, ModelCopy>();
  readonly network;
  readonly nodeId: string;
  /** Called just before a step takes effect. Returning false skips it. */
  beforeStep: (spec: CopySpec, step: CopyStep) => boolean = () => true;
  stepMs: (spec: CopySpec, step: CopyStep) => number = () => this.network.random.below(150);
  readonly #listeners = new Set<() => void>();

  constructor(network, nodeId: string) {
    this.network = network;
    this.nodeId = nodeId;
  }

  notify(): void {
    for (const listener of this.#listeners) listener();
  }

  powerOff(): void {
    for (const copy of this.stored.values()) copy.powerOff();
  }

  support() {
    return Promise.resolve({ error: '', foreignMinors: [], foreignPorts: [], freeBytes: 2 ** 40 });
  }

  /** Some readings are old by the time they arrive. */
  async copies(signal: AbortSignal): Promise<LocalCopy[]> {
    const copies = [...this.stored.values()].map(readingOf);
    const { clock, random } = this.network;
    if (random.below(8) === 0) await clock.sleep(random.below(200), signal);
    return copies;
  }

  async run(spec: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void> {
    const { clock } = this.network;
    await clock.sleep(this.stepMs(spec, step), signal);
    const copy = this.stored.get(spec.copyId);
    const isHeld = () => copy?.kernel?.isSuspended || copy?.kernel?.session?.isAlive === false;
    while (writingSteps.has(step.kind) && isHeld()) await clock.sleep(250, signal);
    if (!this.beforeStep(spec, step)) return;
    if (step.kind === 'create') this.stored.set(spec.copyId, copy ?? new ModelCopy(this, spec));
    else {
      demand(step.kind === 'up' ? copy : copy?.kernel, 'unknown resource');
      steps[step.kind](copy, step, spec);
    }
    signal.throwIfAborted();
  }

  generationIds({ copyId }: CopySpec): Promise<string> {
    const ids = this.stored.get(copyId).meta.ids.map((id) => id.toString(16).padStart(16, '0'));
    return Promise.resolve(`${ids.join(':').toUpperCase()}:1:1:0:0:0:0:0`);
  }

  checksums(): Promise<Uint8Array> {
    return Promise.reject(new ShoalError('notImplemented', 'the model has no blocks'));
  }

  paths(copyId: string) {
    return Promise.resolve({
      image: `/standby/${copyId}/image`,
      directory: `/standby/${copyId}/_data`,
    });
  }

  remove(copyId: string): Promise<void> {
    if (this.stored.get(copyId)?.kernel)
      return Promise.reject(new ShoalError('failedPrecondition', 'the copy is up'));
    this.stored.delete(copyId);
    return Promise.resolve();
  }

  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    this.#listeners.add(changed);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    this.#listeners.delete(changed);
  }
}

function readingOf({
  spec,
  kernel,
  isFormatted,
  isUnflushed,
  deviceBytes,
  fileSystemBytes,
}: ModelCopy): LocalCopy {
  const { isPrimary, isPeerPrimary, connection, disk, peerDisk, isSuspended, link } = kernel ?? {};
  const state = { isPrimary, isPeerPrimary, connection, disk, peerDisk, isSuspended, link };
  return {
    ...spec,
    isFormatted,
    isUnflushed: isUnflushed && disk === 'UpToDate',
    hasOldHandlers: false,
    mayWriteAlone: kernel?.hasPermit === true,
    resource: kernel && { ...state, deviceBytes, resyncPercent: 0 },
    mount: kernel?.mount && { ...kernel.mount, sizeBytes: fileSystemBytes, usedPercent: 1 },
  };
}
