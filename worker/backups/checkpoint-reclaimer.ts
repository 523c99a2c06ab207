import type { CleanUp, DiskRoom, Reclaimer, TargetDisk } from '../../common/ports/disk-room.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { excessOf, nothing, type Amount } from '../../common/pure/host/disk-amount.ts';
import { newCheckpointCopy, type CheckpointCopy } from '../../proto/gen/objects.ts';
import { volumeHomesClient } from '../../proto/rpc/volumes.ts';
import type { KeptCopy, ShadowCopies } from './shadow-port.ts';

const managerMs = 10_000;

interface CheckpointReclaimerParts {
  readonly shadows: ShadowCopies;
  readonly room: DiskRoom;
  readonly cluster: { manager(): RpcChannel };
  /** Has the inventory listed again. */
  readonly refresh: () => void;
  readonly log: Log;
}

/** Deletes the automatic checkpoints of releases that succeeded. The managers end each one's record first. */
export class CheckpointReclaimer implements Reclaimer {
  readonly kind = 'checkpoints';
  #low: readonly string[] = [];
  readonly #parts: CheckpointReclaimerParts;
  #isExhausted = false;

  constructor(parts: CheckpointReclaimerParts) {
    this.#parts = parts;
  }

  paths(): readonly string[] {
    return this.#low;
  }

  /** For the inventory. The leader acts on `isDiskLow`, so it is set only once a clean-up has not been enough. */
  async kept(): Promise<readonly CheckpointCopy[]> {
    const { shadows, room } = this.#parts;
    const copies = await shadows.kept();
    const low = new Array<string>();
    for (const { path } of copies)
      if (excessOf(nothing, await room.spare('copy', path))) low.push(path);
    this.#low = low;
    this.#isExhausted &&= low.length > 0;
    return copies.map((copy) =>
      newCheckpointCopy({ ...copy, isDiskLow: this.#isExhausted && low.includes(copy.path) }),
    );
  }

  async measure(disk: TargetDisk, signal: AbortSignal): Promise<Amount> {
    const copies = (await this.#expendable(disk, signal)).flatMap(([, some]) => some);
    return await this.#parts.shadows.freedBy(copies, signal);
  }

  async free(cleanUp: CleanUp, signal: AbortSignal): Promise<void> {
    const { shadows, refresh, log } = this.#parts;
    if ((await shadows.kept()).length === 0) return;
    const wasExhausted = this.#isExhausted;
    try {
      for (const [id, copies] of await this.#expendable(cleanUp, signal)) {
        if (!(await cleanUp.missing())) break;
        if (!(await this.#ask(id, signal)).includes(id)) continue;
        for (const copy of copies) await shadows.removeKept(copy);
        log.at('info', 'deleted an automatic checkpoint to free disk space', { id });
        refresh();
      }
    } finally {
      this.#isExhausted = (await cleanUp.missing()) !== undefined;
      if (this.#isExhausted !== wasExhausted) refresh();
    }
  }

  async #expendable(disk: TargetDisk, signal: AbortSignal): Promise<[string, KeptCopy[]][]> {
    const here: KeptCopy[] = [];
    for (const copy of await this.#parts.shadows.kept())
      if (await disk.holds(copy.path)) here.push(copy);
    return (here.length === 0 ? [] : await this.#ask('', signal))
      .filter((id) => here.some((copy) => copy.id === id))
      .map((id) => [id, here.filter((copy) => copy.id === id)]);
  }

  async #ask(giveUp: string, signal: AbortSignal): Promise<readonly string[]> {
    const client = volumeHomesClient(this.#parts.cluster.manager());
    return (await client.spareCheckpoints({ giveUp }, { signal, deadlineMs: managerMs })).ids;
  }
}
