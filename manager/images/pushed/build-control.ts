import type { RequestContext } from '../../../common/ports/api-call.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag, keeperTag } from '../../../common/pure/images/image-reference.ts';
import { newDescribeImageRequest, newListImagesRequest } from '../../../proto/gen/images.ts';
import type {
  BuildPlatform,
  BuildQuery,
  BuildRecord,
  FoundBuild,
  PlatformQuery,
} from '../../../proto/http/builds.ts';
import type { BuildApi } from '../../../proto/ports/build-api.ts';
import { nodeImagesClient } from '../../../proto/rpc/images.ts';
import { type Change, submitChange } from '../../proposer/submit.ts';
import { checkStackName } from '../../stacks/rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { pushedVersion, versionsFor } from '../../controlapi/services/image.ts';
import { buildPlatform } from './build-platform.ts';
import { pushedFor } from './push-rights.ts';
import { holdersOf, pushChange } from './pushed-image.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { freshView } from '../../controlapi/fresh-view.ts';

/** Time for a node to confirm its copy. */
const confirmMs = 5000;
/** Services of one query, as of one release. */
const maxUsers = 200;

/** Finds pushed images by the key of their build. No response has a key, because it is a hash over the build's arguments. */
export class BuildControl implements BuildApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async platform(
    { scope, signal }: RequestContext,
    stack: string,
    { Services }: PlatformQuery,
  ): Promise<BuildPlatform> {
    if (Services.length > maxUsers)
      throw new ShoalError('limitExceeded', `a release may have at most ${maxUsers} services`);
    return buildPlatform(await this.#viewFor(stack, signal), { stack, scope }, Services);
  }

  async find(
    { scope, signal }: RequestContext,
    stack: string,
    { Tag, Keys }: BuildQuery,
  ): Promise<FoundBuild> {
    for (const key of Keys) checkKey(key);
    const view = await this.#viewFor(stack, signal);
    const versions = versionsFor(view, Tag, { stack, scope });
    const found = versions.find(
      (one) => one.stack === stack && one.buildKeys.some((key) => Keys.includes(key)),
    );
    const own = pushedVersion(view, Tag, { stack, scope, isBuilt: true }) ?? versions[0];
    const [ID, Current] = await Promise.all(
      [...new Set([found?.imageId, own?.imageId])].map(async (id) =>
        id !== undefined && (await this.#isHeld(id, signal)) ? id : undefined,
      ),
    );
    const isLost = versions.length > 0 && ![ID, Current].includes(own?.imageId);
    return { ID, NewestLost: isLost, ...forLastRelease.foundBuild };
  }

  async record(context: RequestContext, stack: string, record: BuildRecord): Promise<void> {
    const { Tag, ID, Key } = record;
    if (Key) checkKey(Key);
    const view = await this.#viewFor(stack, context.signal);
    const { role, scope } = context;
    const own = pushedVersion(view, Tag, { stack, scope, isBuilt: true });
    const hasKey = !Key || (own?.stack === stack && own.buildKeys.includes(Key));
    // An admin's deploy also moves the tag for the stacks that only name it.
    const movesTag = role === 'admin' && pushedVersion(view, Tag, { stack })?.imageId !== ID;
    if (own?.imageId === ID && hasKey && !movesTag) return;
    await submitChange(this.#parts, context, (now) => recordChange(now, context, stack, record));
  }

  /** The stored holders lag behind a prune, so this asks the nodes. */
  async #isHeld(imageId: string, outer: AbortSignal): Promise<boolean> {
    const confirmed = new AbortController();
    const options = { signal: AbortSignal.any([outer, confirmed.signal]), deadlineMs: confirmMs };
    const ask = async (nodeId: string): Promise<void> => {
      const client = nodeImagesClient(this.#parts.channelTo(nodeId));
      try {
        const reference = keeperTag(imageId);
        await client.describeImage(newDescribeImageRequest({ reference }), options);
      } catch (error) {
        if (!isShoalError(error)) throw error;
        // The inventory includes the archives, but its cost grows with the node's images.
        if (!(await client.listImages(newListImagesRequest(), options)).held.includes(imageId))
          return;
      }
      confirmed.abort();
    };
    const holders = holdersOf(this.#parts.proposer.view, imageId).filter(({ down }) => !down);
    await Promise.allSettled(holders.map(({ nodeId }) => ask(nodeId)));
    outer.throwIfAborted();
    return confirmed.signal.aborted;
  }

  async #viewFor(stack: string, signal: AbortSignal): Promise<StoreView> {
    checkStackName(stack);
    return await freshView(this.#parts, { signal });
  }
}

function recordChange(
  view: StoreView,
  context: RequestContext,
  stack: string,
  { Tag, ID, Key }: BuildRecord,
): Change<unknown> {
  const tag = canonicalTag(Tag);
  const found = versionsFor(view, tag, { stack, scope: context.scope }).find(
    ({ imageId }) => imageId === ID,
  );
  if (found === undefined)
    throw new ShoalError('notFound', `${tag} no longer has that image: deploy again`);
  const isConfined = pushedFor(view, context, { stack, tag }).isConfined || found.isConfined;
  const version = { ...found, stack, isConfined, buildKeys: Key ? [Key] : [] };
  return pushChange(view, { id: '', tag, version, keepsAll: true });
}

function checkKey(key: string): void {
  if (!/^[0-9a-f]{64}$/.test(key))
    throw new ShoalError('invalidArgument', 'the key of a build must be a SHA-256 hash in hex');
}
