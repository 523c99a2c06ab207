import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import type { TreeApi } from '../../../proto/ports/tree-api.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { decodeTree, setIdBits } from '../../../common/pure/stacks/file-tree.ts';
import { isTreeHash } from '../../../common/pure/stacks/tree-mounts.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { newSeed, Table } from '../../../proto/gen/objects.ts';
import {
  newEndSeedResponse,
  newFindSeedResponse,
  type EndSeedRequest,
  type EndSeedResponse,
  type FindSeedRequest,
  type FindSeedResponse,
} from '../../../proto/gen/trees.ts';
import type { StackPaths } from '../../../proto/http/stack-paths.ts';
import { stackPaths } from '../data/rules/stack-paths.ts';
import type { SeedState } from '../../../proto/http/trees.ts';
import type { SeedsServer } from '../../../proto/rpc/trees.ts';
import { isOnMajority, pendingSeed, seedRefusal } from '../../volumes/rules/file-trees.ts';
import type { StoreView } from '../../store/view.ts';
import { submitChange } from '../../proposer/submit.ts';
import { endSeedChange, seedChange, uploadChange, wantChange } from './tree-changes.ts';
import type { TreeKeeper } from './tree-keeper.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { mayUseTree } from '../plan/rules/owners.ts';
import { requireStack } from '../../access/scope/refusal.ts';
import { checkMayFill } from '../../access/scope/volumes.ts';
import { deadlines } from '../../deadlines.ts';
import { volumesToSeed } from '../../volumes/rules/assigned.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { applyPatch, baseOfPatch } from '../../../common/pure/stacks/tree-patch.ts';
import type { TreeRow } from '../../store/tables/file-trees.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';
import { openTasksOn } from '../../volumes/rules/users.ts';

/** 1 MB/s: all other managers fetch an upload at once, over one link. */
const slowBytesPerMs = 1000;

interface TreeParts extends ControlParts {
  readonly treeKeeper?: TreeKeeper | undefined;
}

/** The use cases of file trees and seeds on one manager. */
export class TreeControl implements TreeApi, SeedsServer {
  readonly #parts: TreeParts;

  constructor(parts: TreeParts) {
    this.#parts = parts;
  }

  async missing(context: RequestContext, hashes: readonly string[]): Promise<readonly string[]> {
    const distinct = [...new Set(hashes)].map(checkedHash);
    const keeper = await this.#keeper(context);
    await keeper.submit(context, (view) =>
      wantChange(
        view,
        distinct.filter((hash) => mayUseTree(view, context.scope, hash)),
        nowMsOf(this.#parts),
      ),
    );
    const { view } = this.#parts.proposer;
    const missing: string[] = [];
    for (const hash of distinct) {
      const row = mayUseTree(view, context.scope, hash) && view.row(Table.fileTrees, hash);
      if (!row || !isOnMajority(view, row) || !(await keeper.canGet(row))) missing.push(hash);
    }
    return missing;
  }

  async chunks(context: RequestContext, hash: string): Promise<readonly string[]> {
    const keeper = await this.#keeper(context);
    return await keeper.chunkIds(this.#usable(context, hash), context.signal);
  }

  async upload(context: RequestContext, hash: string, body: Uint8Array): Promise<void> {
    const { nodeId = '', refusal } = this.#parts;
    const keeper = await this.#keeper(context);
    const noRoom = refusal?.();
    if (noRoom !== undefined) throw noRoom;
    const base = baseOfPatch(body);
    const old = base && (await keeper.load(this.#usable(context, base), context.signal));
    const archive = old ? concatBytes(applyPatch([old], body)) : body;
    const patch = base ? body : undefined;
    const entries = decodeTree(archive);
    const hasSetId = entries.some(({ mode }) => (mode & setIdBits) !== 0);
    const upload = { hash, nodeId, hasSetId, isFile: entries[0]?.kind === 'file' };
    await keeper.store(checkedHash(hash), archive, patch, () =>
      submitChange(this.#parts, context, (view) =>
        uploadChange(view, { ...upload, wantedAtMs: nowMsOf(this.#parts) }, context.scope?.stacks),
      ),
    );
    const durationMs = deadlines.treeCopiesMs + archive.length / slowBytesPerMs;
    await this.#awaitMajority(keeper, hash, durationMs, context.signal);
  }

  async stackPaths({ signal, scope }: RequestContext, stack: string): Promise<StackPaths> {
    requireStack(scope, stack);
    const paths = stackPaths(await freshView(this.#parts, { signal }), stack);
    return { ...paths, Others: paths.Others.filter(({ Stack }) => isInScope(scope, Stack)) };
  }

  async seedState({ signal, scope }: RequestContext, volume: string): Promise<SeedState> {
    const view = await freshView(this.#parts, { signal });
    checkMayFill(view, scope, checkedVolume(volume));
    const Refusal = seedRefusal(view, volume);
    return { Pending: pendingSeed(view, volume)?.id ?? '', Refusal };
  }

  async seed(context: RequestContext, volume: string, hash: string, stack = ''): Promise<void> {
    const { role, scope } = context;
    if (stack !== '') {
      requireStack(scope, stack);
      if (!volume.startsWith(`${stack}_`))
        throw invalid('Volume must start with Stack and an underscore');
    }
    const seed = newSeed({
      volume: checkedVolume(volume),
      keepsSetId: role === 'admin',
      stacks: scope?.stacks ?? [],
    });
    const keeper = await this.#keeper(context);
    await keeper.submit(context, (view) => {
      checkMayFill(view, scope, volume);
      if (!mayUseTree(view, scope, checkedHash(hash)))
        throw new ShoalError('notFound', `the file tree ${hash} has not been uploaded`);
      return seedChange(view, hash, { ...seed, stack });
    });
  }

  async findSeed({ volume }: FindSeedRequest, call: ServerCall): Promise<FindSeedResponse> {
    const view = await freshView(this.#parts, call);
    const row = pendingSeed(view, volume);
    // A node that hears "no seed" starts a container, whose writes would then displace the seed.
    if (row !== undefined && !isSeeder(view, call, volume))
      throw new ShoalError('permissionDenied', `volume ${volume} is not to be filled on this node`);
    const seed = row?.spec.seeds.find((one) => one.volume === volume);
    return newFindSeedResponse({ hash: row?.id ?? '', seed });
  }

  async endSeed({ volume }: EndSeedRequest, call: ServerCall): Promise<EndSeedResponse> {
    const actor = { kind: 'node', nodeId: call.peer.nodeId } as const;
    const context = { actor, traceId: '', signal: call.signal };
    const keeper = await this.#keeper(context);
    const { view } = this.#parts.proposer;
    if (pendingSeed(view, volume) !== undefined && !isSeeder(view, call, volume))
      throw new ShoalError('permissionDenied', 'no task on the node mounts this volume');
    await keeper.submit(context, (now) => endSeedChange(now, volume));
    return newEndSeedResponse();
  }

  #usable({ scope }: RequestContext, hash: string): TreeRow {
    const { view } = this.#parts.proposer;
    const row = mayUseTree(view, scope, checkedHash(hash)) && view.row(Table.fileTrees, hash);
    if (!row) throw new ShoalError('notFound', `the file tree ${hash} has not been uploaded`);
    return row;
  }

  async #awaitMajority(
    keeper: TreeKeeper,
    hash: string,
    durationMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { proposer, ca } = this.#parts;
    const text =
      'a majority of the managers has not stored the files yet: see their logs, and try again';
    const error = (): Error => new ShoalError('unavailable', text);
    await withStallLimit({ clock: ca.clock, durationMs, signal, error }, async (inner) => {
      for (; ; await keeper.changed.next(inner)) {
        const row = proposer.view.row(Table.fileTrees, hash);
        if (row !== undefined && isOnMajority(proposer.view, row)) return;
      }
    });
  }

  /** Also waits for a read barrier. */
  async #keeper({ signal }: RequestContext): Promise<TreeKeeper> {
    const { treeKeeper } = this.#parts;
    await freshView(this.#parts, { signal });
    if (treeKeeper === undefined)
      throw new ShoalError('unavailable', 'this manager stores no files');
    return treeKeeper;
  }
}

function isSeeder(view: StoreView, { peer }: ServerCall, volume: string): boolean {
  return openTasksOn(view, peer.nodeId).some((task) => volumesToSeed(view, task).includes(volume));
}

function checkedHash(hash: string): string {
  if (isTreeHash(hash)) return hash;
  throw invalid('the hash of a file tree is 64 lower-case hex digits');
}

function checkedVolume(name: string): string {
  if (/^[a-zA-Z0-9][\w.-]{1,254}$/.test(name)) return name;
  throw invalid(`${JSON.stringify(name.slice(0, 100))} is not a valid volume name`);
}
