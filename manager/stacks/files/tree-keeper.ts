import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { PeerIdentity } from '../../../common/ports/identity.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { ByteStream } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { treeStream } from '../../../common/pure/stacks/tree-mounts.ts';
import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import { acceptedStream, connectWithHello } from '../../../proto/streams/connect.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { Table, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { hashesOf, holdersOfTree, pendingSeed } from '../../volumes/rules/file-trees.ts';
import { watchTables, type Subscribe } from '../../leader/jobs.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { TreeRow } from '../../store/tables/file-trees.ts';
import type { StoreView } from '../../store/view.ts';
import type { TreeCopies } from '../../backups/cluster/content-backup.ts';
import { submitAnyway, type Change, type SubmitParts } from '../../proposer/submit.ts';
import type { TreeArchives } from './tree-archives.ts';
import { expiryChange, holderChange } from './tree-changes.ts';
import { volumesToSeed } from '../../volumes/rules/assigned.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { maxTreeBytes } from '../../../common/pure/stacks/file-tree.ts';
import { mapInSteps } from '../../../common/pure/steps.ts';
import {
  applyPatch,
  baseOfPatch,
  chunksOf,
  encodePatch,
} from '../../../common/pure/stacks/tree-patch.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import { piecesOf } from '../../../proto/streams/join.ts';
import { nextSpecs } from '../../images/placement/rules/needed-fetches.ts';
import { openTasksOn, slotsBoundTo } from '../../volumes/rules/users.ts';

const passIntervalMs = 60_000;
const retryMs = 5000;
const maxChunkLists = 16;
const maxChunkListBytes = 1024 * 1024;

export interface TreeKeeperParts extends SubmitParts {
  readonly nodeId: string;
  readonly archives: TreeArchives;
  /** The channel to another manager that responds. */
  readonly managerChannel: (nodeId: NodeRow['id']) => RpcChannel | undefined;
  readonly isLeader: () => boolean;
  readonly subscribe: Subscribe;
  readonly clock: Clock;
  readonly log: Log;
}

/** Keeps a copy of every file tree on this manager, and sends copies to the nodes that may have them. */
export class TreeKeeper implements TreeCopies {
  /** Notified whenever a tree's row or this manager's copy may have changed. */
  readonly changed: Wakeup = new Wakeup();
  readonly #parts: TreeKeeperParts;
  readonly #copying = new SingleFlight<void>();
  readonly #slicer: Slicer;
  readonly #chunkIds = new Map<string, readonly string[]>();
  /** The trees whose file may exist before their row, once for each upload. */
  readonly #uploads = new Set<{ readonly hash: string }>();

  constructor(parts: TreeKeeperParts) {
    this.#parts = parts;
    this.#slicer = new Slicer(parts.clock);
  }

  /** Copies the trees that this manager lacks and removes those that are gone. The leader also expires unused ones. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, subscribe, log } = this.#parts;
    using _ = watchTables(subscribe, [Table.fileTrees], () => this.changed.notify());
    for (let trouble = ''; !signal.aborted;) {
      const error = await this.#pass(signal).catch(asExpected);
      if (error !== undefined && error.message !== trouble)
        log.at('warn', 'cannot keep a copy of every file tree; retrying', { error });
      trouble = error?.message ?? '';
      const durationMs = error === undefined ? passIntervalMs : retryMs;
      await this.changed.waitUpTo({ clock, durationMs, signal });
    }
  }

  /** Writes an uploaded archive, and keeps it at least until `record` has given it a row. */
  async store(
    hash: string,
    archive: Uint8Array,
    patch: Uint8Array | undefined,
    record: () => Promise<void>,
  ): Promise<void> {
    const upload = { hash };
    this.#uploads.add(upload);
    try {
      await this.#write(hash, archive, patch);
      await record();
    } finally {
      this.#uploads.delete(upload);
    }
  }

  async load(row: TreeRow, signal: AbortSignal): Promise<Uint8Array> {
    await this.#obtain(row, signal);
    return await this.#parts.archives.load(row.id);
  }

  async chunkIds(row: TreeRow, signal: AbortSignal): Promise<readonly string[]> {
    const compute = (archive: Uint8Array): Promise<string[]> =>
      this.#slicer.run(
        mapInSteps(chunksOf(archive), (one) => this.#parts.archives.chunkId(one)),
        signal,
      );
    const ids = this.#chunkIds.get(row.id) ?? (await compute(await this.load(row, signal)));
    if (this.#chunkIds.size >= maxChunkLists) this.#chunkIds.clear();
    this.#chunkIds.set(row.id, ids);
    return ids;
  }

  async *read(hash: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const row = this.#parts.proposer.view.row(Table.fileTrees, hash);
    if (row !== undefined) await this.#obtain(row, signal);
    yield* this.#parts.archives.read(hash);
  }

  async putBack(
    hash: string,
    archive: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const { archives, nodeId, refusal } = this.#parts;
    const noRoom = refusal?.();
    if (noRoom !== undefined) throw noRoom;
    await archives.write(hash, archive);
    await this.submit(ownContext(signal), (view) =>
      holderChange(view, { hash, nodeId, isHeld: true }),
    );
  }

  /** True if this manager has the archive, or reaches one that has it. */
  async canGet(row: TreeRow): Promise<boolean> {
    return (await this.#parts.archives.has(row.id)) || this.#sources(row).length > 0;
  }

  /** Sends an archive to a manager, or to a node with a task that needs it. */
  async serve(stream: ByteStream, request: Uint8Array, peer: PeerIdentity): Promise<void> {
    const { proposer, archives } = this.#parts;
    const [hash = '', form] = readUtf8(request)?.split(' ') ?? [];
    await proposer.barrier(stream.signal);
    const row = proposer.view.row(Table.fileTrees, hash);
    // A certificate may outlive its node's manager role.
    const address = proposer.view.node(peer.nodeId)?.lifecycle.managerAddress ?? '';
    const isManager = peer.role === 'manager' && address !== '';
    if (row === undefined || !(isManager || isNeededOn(proposer.view, peer.nodeId, hash)))
      throw new ShoalError('permissionDenied', 'no task on the node mounts this file tree');
    try {
      // Only holders are asked for copies, so two managers never wait for each other.
      if (!row.spec.holders.includes(this.#parts.nodeId)) await this.#obtain(row, stream.signal);
      if (form === 'patch') {
        const archive = await archives.load(hash);
        const own = await this.chunkIds(row, stream.signal);
        const list = await readAll(stream, maxChunkListBytes);
        const known = readUtf8(list)?.split(',') ?? [];
        for (const part of encodePatch(archive, own, known)) await stream.write(part);
      } else if (form === undefined)
        for await (const block of archives.read(hash)) await stream.write(block);
      else if (isManager && (await archives.chainOf(hash)).length > 1)
        for await (const block of archives.readFile(hash)) await stream.write(block);
    } catch (error) {
      this.changed.notify();
      throw error;
    }
  }

  /** Submits a change unless it is empty. */
  async submit(context: RequestContext, compute: (view: StoreView) => Change<void>): Promise<void> {
    if (compute(this.#parts.proposer.view).ops.length > 0)
      await submitAnyway(this.#parts, context, compute);
  }

  /** Returns the last error of a tree that could not be copied. */
  async #pass(signal: AbortSignal): Promise<ShoalError | undefined> {
    const { proposer, archives, nodeId, clock, isLeader } = this.#parts;
    const names = await archives.list();
    if (names.length === 0 && proposer.view.rows(Table.fileTrees).length === 0) return undefined;
    await proposer.barrier(signal);
    const isWanted = (name: string): boolean =>
      [...this.#uploads].some(({ hash }) => hash === name) ||
      proposer.view.row(Table.fileTrees, name) !== undefined;
    const present = new Set<string>();
    for (const name of names.filter(isWanted))
      for (const one of await archives.chainOf(name)) present.add(one);
    for (const name of names)
      if (!present.has(name) && !isWanted(name)) await archives.remove(name);
    const context = ownContext(signal);
    let failure: ShoalError | undefined;
    for (const row of proposer.view.rows(Table.fileTrees)) {
      const hash = row.id;
      if (present.has(hash) && row.spec.holders.includes(nodeId)) continue;
      const error = await this.#obtain(row, signal).catch(asExpected);
      const isHeld = await archives.has(hash);
      await this.submit(context, (view) => holderChange(view, { hash, nodeId, isHeld }));
      failure = error ?? failure;
    }
    const nowMs = clusterNowMs(proposer.view, clock.wallMs());
    if (isLeader()) await this.submit(context, (view) => expiryChange(view, nowMs));
    return failure;
  }

  /** Copies the archive from another manager, unless this one has it. */
  async #obtain(row: TreeRow, signal: AbortSignal): Promise<undefined> {
    const { archives, refusal } = this.#parts;
    const copy = async (inner: AbortSignal): Promise<void> => {
      if (await archives.has(row.id)) return;
      const noRoom = refusal?.();
      if (noRoom !== undefined) throw noRoom;
      let failure = new ShoalError('unavailable', 'no reachable manager has them: deploy again');
      for (const channel of this.#sources(row)) {
        try {
          if ((await this.#copyPatch(channel, row.id, inner).catch(asExpected)) === true) return;
          using stream = await this.#open(channel, row.id, inner);
          return await archives.write(row.id, piecesOf(stream));
        } catch (error) {
          failure = asExpected(error);
        }
      }
      throw failure;
    };
    await this.#copying.run(row.id, copy, signal);
  }

  /** Returns false if the other manager stores the archive. Throws if the base of the patch is not here. */
  async #copyPatch(channel: RpcChannel, hash: string, signal: AbortSignal): Promise<boolean> {
    using stream = await this.#open(channel, `${hash} stored`, signal);
    const patch = await readAll(stream, maxTreeBytes);
    const base = baseOfPatch(patch);
    if (base === undefined) return false;
    const archive = concatBytes(applyPatch([await this.#parts.archives.load(base)], patch));
    await this.#write(hash, archive, patch);
    return true;
  }

  async #open(channel: RpcChannel, request: string, signal: AbortSignal): Promise<ByteStream> {
    const hello = { handler: treeStream, request: new TextEncoder().encode(request) };
    return acceptedStream(
      await connectWithHello(channel, hello, signal),
      this.#parts.clock,
      signal,
    );
  }

  /** The file of a base that has expired may be removed at any time. */
  async #write(hash: string, archive: Uint8Array, patch: Uint8Array | undefined): Promise<void> {
    const { archives, proposer } = this.#parts;
    const base = patch && proposer.view.row(Table.fileTrees, baseOfPatch(patch) ?? '');
    const isKept =
      patch && base?.spec.wantedAtMs && (await archives.takesPatch(hash, archive, patch));
    await archives.write(hash, [archive], isKept ? patch : undefined);
  }

  #sources(row: TreeRow): readonly RpcChannel[] {
    const { proposer, managerChannel } = this.#parts;
    return holdersOfTree(proposer.view, row).flatMap(({ id }) => managerChannel(id) ?? []);
  }
}

function ownContext(signal: AbortSignal): RequestContext {
  return { actor: { kind: 'controller', name: 'trees' }, traceId: '', signal };
}

function isNeededOn(view: StoreView, nodeId: string, hash: string): boolean {
  return isMountedOn(view, nodeId, hash) || isLoadedWith(view, nodeId, hash);
}

/** A restore starts the service's image to load a dump, before the node has a task. */
function isLoadedWith(view: StoreView, nodeId: string, hash: string): boolean {
  return view.rows(Table.volumes).some((row) => {
    const { kind, toNodeId } = activeOperation(row) ?? {};
    if (kind !== VolumeOperationKind.operationRestore || toNodeId !== nodeId) return false;
    return slotsBoundTo(view, row.id).some(({ service }) =>
      hashesOf(service.current.spec).includes(hash),
    );
  });
}

function isMountedOn(view: StoreView, nodeId: string, hash: string): boolean {
  return openTasksOn(view, nodeId).some(
    (task) =>
      [task.revision.spec, ...nextSpecs(view, task)].flatMap(hashesOf).includes(hash) ||
      volumesToSeed(view, task).some((volume) => pendingSeed(view, volume)?.id === hash),
  );
}

async function readAll(stream: ByteStream, maxBytes: number): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of piecesOf(stream)) {
    if ((maxBytes -= piece.length) < 0)
      throw new ShoalError('limitExceeded', 'the stream is too long');
    pieces.push(piece);
  }
  return concatBytes(pieces);
}

function asExpected(error: unknown): ShoalError {
  if (isShoalError(error)) return error;
  throw error;
}
