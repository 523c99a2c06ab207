import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import {
  decodeTree,
  encodeTree,
  maxTreeBytes,
  setIdBits,
  type TreeEntry,
} from '../../../common/pure/stacks/file-tree.ts';
import { treeStream, waitingForFiles } from '../../../common/pure/stacks/tree-mounts.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import {
  newEndSeedRequest,
  newFindSeedRequest,
  type FindSeedResponse,
} from '../../../proto/gen/trees.ts';
import { seedsClient } from '../../../proto/rpc/trees.ts';
import type { FileWork, TreeHost } from './port.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import {
  applyPatch,
  chunkId,
  chunksOf,
  minPatchedBytes,
} from '../../../common/pure/stacks/tree-patch.ts';

export interface TreeManager extends StreamOpener {
  /** The channel to the session's manager. */
  manager(): RpcChannel;
}

/** Asks the session's manager for trees and seeds. Every failure is `unavailable`, so that a task waits and tries again. */
export class TreeClient {
  readonly #cluster: TreeManager;
  readonly #host: Pick<TreeHost, 'sha256'>;
  readonly #fetching = new SingleFlight<readonly TreeEntry[]>();

  constructor(cluster: TreeManager, host: Pick<TreeHost, 'sha256'>) {
    this.#cluster = cluster;
    this.#host = host;
  }

  async entries(
    hash: string,
    keepsSetId: boolean,
    { signal, progress }: FileWork,
    present: readonly TreeEntry[] = [],
  ): Promise<readonly TreeEntry[]> {
    const fetch = async (inner: AbortSignal): Promise<readonly TreeEntry[]> => {
      const base = encodeTree(present);
      const work = { signal: inner, progress };
      try {
        if (base.length >= minPatchedBytes) return await this.#fetch(hash, work, base);
      } catch (error) {
        if (!isShoalError(error, 'corrupt')) throw error;
      }
      return await this.#fetch(hash, work);
    };
    const entries = await waiting(() => this.#fetching.run(hash, fetch, signal));
    return keepsSetId ? entries : entries.map((one) => ({ ...one, mode: one.mode & ~setIdBits }));
  }

  findSeed(volume: string, signal: AbortSignal): Promise<FindSeedResponse> {
    return waiting(() =>
      seedsClient(this.#cluster.manager()).findSeed(newFindSeedRequest({ volume }), { signal }),
    );
  }

  async endSeed(volume: string, signal: AbortSignal): Promise<void> {
    await waiting(() =>
      seedsClient(this.#cluster.manager()).endSeed(newEndSeedRequest({ volume }), { signal }),
    );
  }

  async #fetch(hash: string, work: FileWork, base?: Uint8Array): Promise<readonly TreeEntry[]> {
    const request = new TextEncoder().encode(base ? `${hash} patch` : hash);
    const target = { nodeId: '', handler: treeStream, request };
    using stream = await this.#cluster.openStream(target, work.signal);
    const known: string[] = [];
    for (const one of base ? chunksOf(base) : [])
      known.push(chunkId(one, await this.#host.sha256(one)));
    if (base) await stream.write(new TextEncoder().encode(known.join())).then(() => stream.end());
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for (let piece = await stream.read(); piece !== undefined; piece = await stream.read()) {
      pieces.push(piece);
      bytes += piece.length;
      work.progress?.(`receiving project files: ${humanBytes(bytes)}`);
      if (bytes > 2 * maxTreeBytes) break;
    }
    const received = concatBytes(pieces.splice(0));
    const archive = base ? concatBytes(applyPatch([base], received)) : received;
    if ((await this.#host.sha256(archive)) === hash) return decodeTree(archive);
    throw new ShoalError('corrupt', 'the manager has sent other content');
  }
}

async function waiting<T>(ask: () => Promise<T>): Promise<T> {
  try {
    return await ask();
  } catch (cause) {
    if (!isShoalError(cause)) throw cause;
    throw new ShoalError('unavailable', waitingForFiles + cause.message, { cause });
  }
}
