import type { Clock } from '../../../common/ports/clock.ts';
import type { ByteStream, StreamHandler } from '../../../common/ports/streams.ts';
import type { CopyLink, VolumeCopier } from '../../../proto/ports/volume-copier.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { MoveChannel } from '../../../proto/streams/move-channel.ts';
import {
  decodeMoveEndRequest,
  decodeMovePass,
  encodeMoveReady,
  type MoveEndRequest,
  type MovePass,
  newMoveReady,
} from '../../../proto/gen/moves.ts';
import type { CopyRepair, Hold, LocalCopies } from '../local-copies.ts';

export const foreignPollMs = 2000;

export interface MoveParts {
  readonly copies: LocalCopies;
  readonly copier: VolumeCopier;
  readonly repair?: CopyRepair | undefined;
  readonly clock: Clock;
}

/** What the source and the destination of a move have in common: the held copy and the stream to the leader. */
export class MoveEnd {
  readonly request: MoveEndRequest;
  readonly hold: Hold;
  readonly #parts: MoveParts;
  readonly #channel: MoveChannel;

  private constructor(parts: MoveParts, request: MoveEndRequest, stream: ByteStream, hold: Hold) {
    this.request = request;
    this.hold = hold;
    this.#parts = parts;
    this.#channel = new MoveChannel(stream);
  }

  static handler(
    name: string,
    parts: MoveParts,
    job: (end: MoveEnd) => Promise<void>,
  ): StreamHandler {
    return {
      name,
      roles: ['manager'],
      serve: (stream, request) =>
        MoveEnd.#serve(parts, { request: decodeMoveEndRequest(request), stream }, job),
    };
  }

  /** Holds the requested copy while `job` runs. The stream closes if another job preempts this one. */
  static async #serve(
    parts: MoveParts,
    { request, stream }: { readonly request: MoveEndRequest; readonly stream: ByteStream },
    job: (end: MoveEnd) => Promise<void>,
  ): Promise<void> {
    if (request.name.includes('/')) throw invalid('Shoal does not move host paths');
    // A late request must not preempt the work of the newer home.
    refuseIfLate(await parts.copies.host.find(request.name, stream.signal), request);
    const options = { activity: 'preparing a move', preempt: request.urgent };
    await parts.copies.hold(request.name, options, stream.signal, async (hold) => {
      const close = (): void => {
        stream.close(hold.signal.reason);
      };
      hold.signal.addEventListener('abort', close);
      try {
        const end = new MoveEnd(parts, request, stream, hold);
        await end.#repair();
        await job(end);
      } finally {
        hold.signal.removeEventListener('abort', close);
      }
    });
  }

  /** Returns the node's copy. @throws ShoalError `failedPrecondition` if its record is newer than the request */
  async find(): Promise<HostVolume | undefined> {
    const volume = await this.#parts.copies.host.find(this.request.name, this.hold.signal);
    refuseIfLate(volume, this.request);
    if (volume?.pairId !== undefined && volume.pairId !== this.request.pairId)
      throw new ShoalError('unavailable', `its copy of volume ${volume.name} has a standby`);
    return volume;
  }

  /** Waits while a container that is not a task mounts the copy. Stopped tasks are not kept waiting for that. */
  async waitForForeignUsers(): Promise<void> {
    const { copies, clock } = this.#parts;
    const { signal } = this.hold;
    for (; !this.request.urgent; await clock.sleep(foreignPollMs, signal)) {
      const user = await copies.foreignUser(this.request.name, signal);
      if (user === undefined) return;
      this.show(`waiting for container ${user}, which is not a task, to stop`);
    }
  }

  show(text: string): void {
    this.hold.report({ text, doneBytes: 0, totalBytes: 0 });
  }

  async sendReady(volume: HostVolume | undefined, sizeBytes: number, inodes = 0): Promise<void> {
    const wantedBytes = this.request.wantedBytes - sizeBytes;
    const ready = newMoveReady({
      ...(await this.#parts.copies.storageFor(wantedBytes, this.hold.signal)),
      exists: volume !== undefined,
      empty: volume?.isEmpty ?? true,
      sizeBytes,
      inodes,
      labels: new Map(Object.entries(volume?.labels ?? {})),
    });
    await this.#channel.sendMessage(encodeMoveReady(ready));
  }

  /** Runs `copy` for each pass that the leader asks for, up to the last one. */
  async runPasses(copy: (pass: MovePass, link: CopyLink) => Promise<void>): Promise<void> {
    for (let isLast = false; !isLast;) {
      const pass = decodeMovePass(await this.#channel.nextMessage());
      const link = this.#channel.beginPass();
      const text = pass.last ? 'copying, last pass' : `copying, pass ${pass.number}`;
      this.hold.report({ text, doneBytes: 0, totalBytes: pass.totalBytes });
      await copy(pass, this.#counting(link, pass));
      await link.end();
      await link.skipRest();
      isLast = pass.last;
      this.show('waiting for the next pass');
    }
  }

  /** After half a restore, a source would send the wrong directory, and a destination would later get its old content back. */
  async #repair(): Promise<void> {
    const { repair } = this.#parts;
    const { signal } = this.hold;
    const volume = repair && (await this.find());
    if (volume && (await repair.isNeeded(volume, signal))) await repair.run(volume, signal);
  }

  /** Reports the bytes that cross the link as the pass's progress. */
  #counting(link: CopyLink, { totalBytes }: MovePass): CopyLink {
    let bytes = 0;
    const count = (chunk: Uint8Array | undefined): void => {
      bytes += chunk?.length ?? 0;
      this.hold.report({ doneBytes: totalBytes === 0 ? bytes : Math.min(bytes, totalBytes) });
    };
    return {
      read: async () => {
        const chunk = await link.read();
        count(chunk);
        return chunk;
      },
      write: (chunk) => {
        count(chunk);
        return link.write(chunk);
      },
    };
  }
}

function refuseIfLate(volume: HostVolume | undefined, request: MoveEndRequest): void {
  const record = volume?.record;
  if (record?.lineage !== request.lineage || record.generation <= request.generation) return;
  const generations = `generation ${record.generation}, the move ${request.generation}`;
  const message = `its copy of volume ${request.name} is newer than the move (it has ${generations})`;
  throw refused(message);
}
