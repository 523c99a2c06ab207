import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { isCopyId } from '../../common/pure/standby/kept-copies.ts';
import { SingleFlight } from '../../common/run/single-flight.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { MoveEndRequest } from '../../proto/gen/moves.ts';
import { StandbyPhase, type KeptCopy } from '../../proto/gen/objects.ts';
import type { Pair } from '../../proto/gen/standby.ts';
import type {
  ChecksumCopyRequest,
  LeavePairRequest,
  RemoveKeptRequest,
} from '../../proto/gen/volumes.ts';
import type { PairVolumes } from '../../proto/ports/pair-volumes.ts';
import type { CopySpec, StandbyHost } from '../../proto/ports/standby-host.ts';
import type { ConversionTarget, PairHost, HostVolume } from '../../proto/ports/volume-host.ts';
import { liveRecord, type LocalCopies } from './local-copies.ts';

/** How long a removal waits for the node to take down a copy that has just left its pair. */
const takeDown = { maxMs: 35_000, pollMs: 500 };
const rebindRetryMs = 2000;

export interface NodePairsParts {
  readonly nodeId: string;
  readonly host: PairHost;
  readonly standbyHost: Pick<StandbyHost, 'copies' | 'paths' | 'remove' | 'checksums'>;
  readonly copies: LocalCopies;
  readonly clock: Clock;
  readonly log: Log;
}

/** The node's volumes that have a standby, and its kept copies. */
export class NodePairs implements PairVolumes {
  readonly #parts: NodePairsParts;
  readonly #removals = new SingleFlight<void>();
  readonly #keptChanged = new Wakeup();
  readonly #volumesChanged = new Wakeup();

  constructor(parts: NodePairsParts) {
    this.#parts = parts;
  }

  async expose({ name, home }: Pick<Pair, 'name' | 'home'>, signal: AbortSignal): Promise<void> {
    if (home?.standby?.phase !== StandbyPhase.standbyActive) return;
    const { pairId, homeCopyId } = home.standby;
    const directory = await this.#directoryOf(homeCopyId, signal);
    await this.#parts.host.expose({ name, pairId, copyId: homeCopyId, directory }, home, signal);
    this.#changed();
  }

  async withdraw(
    { name, copyId }: Pick<CopySpec, 'name' | 'copyId'>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#parts.host.withdraw({ name, copyId }, signal);
    this.#parts.copies.refresh();
  }

  kept(signal: AbortSignal): Promise<readonly KeptCopy[]> {
    return this.#parts.host.kept(signal);
  }

  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#keptChanged.wait(signal);
      if (signal.aborted) return;
      changed();
    }
  }

  /** Has `run` check the engine's volumes. */
  refresh(): void {
    this.#volumesChanged.notify();
  }

  /** Creates the engine's volume of a pair again after a prune, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { host, nodeId, clock, log } = this.#parts;
    for (; !signal.aborted; await this.#volumesChanged.wait(signal)) {
      try {
        if (await host.rebind(nodeId, signal)) this.#changed();
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        if (error.code === 'engineUnavailable') continue;
        log.at('warn', 'cannot create a volume that has a standby; retrying', { error });
        await clock.sleep(rebindRetryMs, signal);
        this.refresh();
      }
    }
  }

  /** Prepares what a conversion of `source` fills. */
  async target(
    { name, pairId, copyId, toPlain }: MoveEndRequest,
    source: HostVolume | undefined,
    signal: AbortSignal,
  ): Promise<ConversionTarget> {
    const { host } = this.#parts;
    if (!toPlain) {
      const directory = await this.#directoryOf(copyId, signal);
      return await host.claim({ name, pairId, copyId, directory }, source?.labels, signal);
    }
    const copy = { name, copyId: checked(copyId) };
    return await host.stage(copy, source?.labels ?? {}, signal).finally(() => this.#changed());
  }

  async leave(request: LeavePairRequest, signal: AbortSignal): Promise<void> {
    const { host, copies } = this.#parts;
    const copy = { name: request.name, copyId: checked(request.copyId) };
    const options = { activity: 'removing the standby', preempt: true };
    await copies.hold(copy.name, options, signal, () =>
      host.leave(copy, liveRecord(request), signal),
    );
    this.#changed();
  }

  checksums(request: ChecksumCopyRequest, signal: AbortSignal): Promise<Uint8Array> {
    return this.#parts.standbyHost.checksums(request, signal);
  }

  /** A copy that is already gone is no error. */
  async removeKept(request: RemoveKeptRequest, signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.host.removeKept(request, request.onlyStale, signal);
      await this.#removals.run(
        request.copyId,
        (inner) => this.#removeImage(request, inner),
        signal,
      );
    } finally {
      this.#changed();
    }
  }

  async #removeImage({ name, copyId }: RemoveKeptRequest, signal: AbortSignal): Promise<void> {
    const { host, standbyHost, clock } = this.#parts;
    const image = (await standbyHost.copies(signal)).find((one) => one.copyId === copyId);
    if (image?.name !== name) return;
    for (
      const endMs = clock.nowMs() + takeDown.maxMs;
      ;
      await clock.sleep(takeDown.pollMs, signal)
    ) {
      try {
        await standbyHost.remove(copyId, signal);
        break;
      } catch (error) {
        if (!isShoalError(error, 'failedPrecondition') || clock.nowMs() > endMs) throw error;
      }
    }
    await this.withdraw(image, signal);
    await host.release(name, signal).catch((error: unknown) => {
      // The engine's volume holds no data, and may lead to another copy by now.
      if (signal.aborted || !isShoalError(error)) throw error;
    });
  }

  async #directoryOf(copyId: string, signal: AbortSignal): Promise<string> {
    return (await this.#parts.standbyHost.paths(checked(copyId), signal)).directory;
  }

  #changed(): void {
    this.#keptChanged.notify();
    this.#parts.copies.refresh();
  }
}

function checked(copyId: string): string {
  if (isCopyId(copyId)) return copyId;
  throw new ShoalError('invalidArgument', `"${copyId}" is not the id of a copy`);
}
