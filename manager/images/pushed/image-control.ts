import type { RequestContext } from '../../../common/ports/api-call.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';
import type {
  ImageApi,
  ImageUpload,
  LayerSearch,
  Push,
  PushRequest,
} from '../../../proto/ports/image-api.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag, digestOf, keeperTag } from '../../../common/pure/images/image-reference.ts';
import {
  newDescribeImageRequest,
  newFindImageResponse,
  newFindTagResponse,
  type ImageList,
  newReportImageResponse,
  type DescribeImageResponse,
  type FindImageRequest,
  type FindImageResponse,
  type FindTagRequest,
  type FindTagResponse,
  type ReportImageRequest,
  type ReportImageResponse,
} from '../../../proto/gen/images.ts';
import { newImageVersion, Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import type { ListedImage, MissingLayers, PushProgress } from '../../../proto/http/images.ts';
import { nodeImagesClient, type ImageDirectoryServer } from '../../../proto/rpc/images.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import {
  ask,
  askForNeed,
  copyImage,
  dropUnused,
  fetchOn,
  obstacleOf,
  platformOf,
  platformText,
  sendArchive,
  type LayerQuestion,
} from './image-copies.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { selectSurplus } from './surplus-copies.ts';
import {
  holderOf,
  holdersOf,
  holdingChange,
  pushChange,
  removeConfinedChange,
  removeImageChange,
} from './pushed-image.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { pushedVersion } from '../../controlapi/services/image.ts';
import { nodesWithImage } from '../../stacks/plan/local-images.ts';
import { submitAnyway, submitChange } from '../../proposer/submit.ts';
import { isImageReference } from '../../controlapi/validate/image-reference.ts';
import { BuildControl } from './build-control.ts';
import { listImages } from './image-list.ts';
import { layerRights, pushedFor } from './push-rights.ts';
import { deadlines } from '../../deadlines.ts';
import { repeatable, runStep } from '../../leader/node-step.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';
import { asId } from '../../../common/pure/ids.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { copyEarly } from './early-copies.ts';
import { earlierImage } from './earlier-image.ts';
import { digestsOf } from '../../../common/run/image-archive/layer-transfer.ts';
import { nodesOf, type ControlParts } from '../../controlapi/control-parts.ts';
import { jobPartsOf } from '../../backups/repository/node-jobs.ts';

/** How long the result of a search for a tag is reused, and how many searches may start in that time. */
const tagSearchMs = 10_000;
const maxTagSearches = 16;

/** The use cases of pushed images on one manager, and the directory in which nodes look them up. */
export class ImageControl implements ImageApi, ImageDirectoryServer {
  readonly builds: BuildControl;
  readonly #parts: ControlParts;
  readonly #searches = new Map<
    string,
    { readonly atMs: number; readonly holders: Promise<readonly string[]> }
  >();

  constructor(parts: ControlParts) {
    this.#parts = parts;
    this.builds = new BuildControl(parts);
  }

  async push(context: RequestContext, request: PushRequest): Promise<Push> {
    const { sourceId } = request;
    if (context.scope !== undefined)
      throw new ShoalError(
        'permissionDenied',
        "a stack token cannot push an image of a node's engine",
      );
    if (sourceId !== undefined && !/^sha256:[0-9a-f]{64}$/.test(sourceId))
      throw invalid('with As, Image must be an image id');
    return await this.#push(context, request);
  }

  async upload(context: RequestContext, request: ImageUpload): Promise<Push> {
    const { imageId, from: sourceId } = request;
    const { signal } = context;
    const ended = new AbortController();
    const stored = (platform: string): void => {
      const image = `${canonicalTag(request.image)}@${imageId}`;
      const copy = { image, platform, sourceId, nodes: this.#parts.proposer.view.nodes() };
      if (!request.copies)
        void copyEarly(this.#parts, copy, AbortSignal.any([signal, ended.signal]));
    };
    async function* untilEnded({ progress }: Push): AsyncGenerator<PushProgress> {
      using _ = { [Symbol.dispose]: (): void => ended.abort() };
      yield* progress;
    }
    using failed = new DisposableStack();
    failed.defer(() => ended.abort());
    await this.#send(context, request, { stored });
    try {
      const push = await this.#push(context, {
        copies: 0,
        ...request,
        sourceId: keeperTag(imageId),
      });
      failed.move();
      return { ...push, progress: untilEnded(push) };
    } catch (error) {
      if (isShoalError(error, 'invalidArgument') || isShoalError(error, 'limitExceeded'))
        await this.#drop([imageId], signal);
      throw error;
    }
  }

  async stage(context: RequestContext, request: ImageUpload): Promise<void> {
    await this.#send(context, { ...request, isLayered: true }, { isStaged: true });
  }

  async findLayers(context: RequestContext, search: LayerSearch): Promise<MissingLayers> {
    const need = await askForNeed(
      this.#parts,
      await this.#question(context, search),
      context.signal,
    );
    return { ...need, ...forLastRelease.missingLayers };
  }

  async indexBases(
    context: RequestContext,
    search: LayerSearch,
    Wanted: readonly string[],
  ): Promise<AsyncIterable<Uint8Array>> {
    return await ask(
      this.#parts,
      { ...(await this.#question(context, search)), Wanted: digestsOf(Wanted) },
      context.signal,
    );
  }

  async #question(context: RequestContext, search: LayerSearch): Promise<LayerQuestion> {
    const view = await freshView(this.#parts, context);
    const pushed = { stack: search.stack, tag: checkedTag(search.image) };
    const rights = layerRights(view, context, pushed);
    const Layers = digestsOf(search.layers);
    return { ...rights, ...earlierImage(view, context.scope, pushed), nodeId: search.from, Layers };
  }

  async #send(
    context: RequestContext,
    request: ImageUpload,
    { isStaged = false, stored }: { isStaged?: boolean; stored?: (platform: string) => void },
  ): Promise<void> {
    const { imageId, stack, archive, from: nodeId } = request;
    if (!/^sha256:[0-9a-f]{64}$/.test(imageId))
      throw invalid("the parameter id must be the digest of the image's config");
    const view = await freshView(this.#parts, context);
    const allowed = layerRights(view, context, { stack, tag: checkedTag(request.image) });
    const rights = request.isLayered ? { ...allowed, IsStaged: isStaged } : undefined;
    await sendArchive(this.#parts, { nodeId, imageId, archive, rights, stored }, context.signal);
  }

  async #push(context: RequestContext, request: PushRequest): Promise<Push> {
    const { sourceId, from, copies, stack = '' } = request;
    const { signal } = context;
    const tag = checkedTag(request.image);
    const view = await freshView(this.#parts, { signal });
    const owner = pushedFor(view, context, { stack, tag });
    const source = findNode(view, from);
    const described = await this.#describe(source, { tag, reference: sourceId ?? tag }, signal);
    const { portableId, platform, sizeBytes } = described;
    const imageId = portableId || described.imageId;
    if (!view.nodes().some((node) => platformOf(node) === platformText(platform))) {
      throw invalid(
        `${tag} was built for ${platformText(platform)}, and no node has that platform`,
      );
    }
    const pushedAtMs = Math.floor(this.#parts.wallMs());
    const holders = [source.id];
    const version = newImageVersion({
      imageId,
      platform,
      sizeBytes,
      pushedAtMs,
      holders,
      ...owner,
    });
    const pushed = { id: this.#parts.newServiceId(), tag, version };
    const old = await submitChange(this.#parts, context, (now) => pushChange(now, pushed));
    const pinned = `${tag}@${imageId}`;
    // The source serves the image from now on.
    await fetchOn(jobPartsOf(this.#parts), { nodeId: source.id, image: pinned }, signal);
    await this.#drop(old, signal);
    const others = view.nodes().filter(({ id }) => id !== source.id);
    const plan = { image: pinned, platform, source, others, copies };
    return { tag, imageId, progress: copyImage(jobPartsOf(this.#parts), plan, signal) };
  }

  async list(context: RequestContext, stack?: string): Promise<readonly ListedImage[]> {
    return listImages(await freshView(this.#parts, context), context.scope, stack);
  }

  async removeConfined(context: RequestContext, stack: string): Promise<void> {
    for (const { spec } of this.#parts.proposer.view.rows(Table.pushedImages)) {
      if (!removeConfinedChange(this.#parts.proposer.view, spec.tag, stack).result[0]) continue;
      const ids = await submitAnyway(this.#parts, context, (view) =>
        removeConfinedChange(view, spec.tag, stack),
      );
      await this.#drop(ids, context.signal);
    }
  }

  async remove(context: RequestContext, image: string): Promise<void> {
    if (digestOf(image) !== '') throw invalid('give a tag: all its versions are removed together');
    const tag = canonicalTag(image);
    const ids = await submitAnyway(this.#parts, context, (view) => removeImageChange(view, tag));
    await this.#drop(ids, context.signal);
  }

  async resolve(context: RequestContext, image: string): Promise<ImageVersion | undefined> {
    // For a stack token, only admission resolves a tag, because it knows the stack.
    if (context.scope !== undefined) return undefined;
    // A lookup of any other image must not wait for a leader.
    if (pushedVersion(this.#parts.proposer.view, canonicalTag(image)) === undefined)
      return undefined;
    return pushedVersion(await freshView(this.#parts, context), image);
  }

  async findImage({ imageId }: FindImageRequest, call: ServerCall): Promise<FindImageResponse> {
    const view = await this.#viewFor(call);
    const [version] = versionsWithId(view, imageId);
    if (version === undefined) throw new ShoalError('notFound', 'it is no longer a pushed image');
    const others = holdersOf(view, imageId).filter(({ nodeId }) => nodeId !== call.peer.nodeId);
    // The caller waits for a suspect holder only if it has no other.
    const holders = others.every(({ down }) => down)
      ? others.map((one) => ({ ...one, down: nodeIs(view.node(asId(one.nodeId)), 'down') }))
      : others;
    return newFindImageResponse({ sizeBytes: version.sizeBytes, holders });
  }

  async reportImage(request: ReportImageRequest, call: ServerCall): Promise<ReportImageResponse> {
    const { nodeId } = call.peer;
    const holding = { ...request, nodeId };
    const context: RequestContext = {
      actor: { kind: 'node', nodeId },
      traceId: '',
      signal: call.signal,
    };
    if (holdingChange(await this.#viewFor(call), holding).ops.length > 0)
      await submitChange(this.#parts, context, (view) => holdingChange(view, holding));
    return newReportImageResponse();
  }

  async selectUnused(list: ImageList, call: ServerCall): Promise<ImageList> {
    const query = { nodeId: call.peer.nodeId, wallMs: this.#parts.wallMs(), signal: call.signal };
    return selectSurplus({ ...query, view: await this.#viewFor(call), nodes: this.#parts }, list);
  }

  /** Every task of a service fails the same pull, so the callers share a search. */
  async findTag({ tag }: FindTagRequest, { peer, signal }: ServerCall): Promise<FindTagResponse> {
    const nodes = nodesOf(this.#parts, { signal });
    const { view, clock } = nodes;
    if (view.node(peer.nodeId) === undefined || !isImageReference(tag)) return newFindTagResponse();
    for (const [key, { atMs }] of this.#searches)
      if (clock.nowMs() - atMs >= tagSearchMs) this.#searches.delete(key);
    if (!this.#searches.has(tag) && this.#searches.size < maxTagSearches) {
      const holders = nodesWithImage(nodes, view.nodes().filter(isReporting), tag).catch(
        (error: unknown) => {
          if (!signal.aborted) throw error;
          return [];
        },
      );
      this.#searches.set(tag, { atMs: clock.nowMs(), holders });
    }
    const [hostname = ''] = (await this.#searches.get(tag)?.holders) ?? [];
    return newFindTagResponse({ hostname });
  }

  async #describe(
    node: NodeRow,
    { tag, reference }: { readonly tag: string; readonly reference: string },
    signal: AbortSignal,
  ): Promise<DescribeImageResponse> {
    const failure = (reason: string): string =>
      `cannot push ${tag} from ${holderOf(node).hostname}: ${reason}`;
    if (obstacleOf(node) !== '' && !nodeIs(node, 'suspect'))
      throw new ShoalError('unavailable', failure(obstacleOf(node)));
    try {
      const client = nodeImagesClient(this.#parts.channelTo(node.id));
      const request = newDescribeImageRequest({ reference, forPush: true });
      const step = { ...repeatable, nodes: [{ nodeId: node.id }], signal };
      return await runStep(jobPartsOf(this.#parts), step, () =>
        client.describeImage(request, { signal, deadlineMs: deadlines.imageReadMs }),
      );
    } catch (cause) {
      if (!isShoalError(cause)) throw cause;
      if (cause.code === 'corrupt')
        throw new ShoalError('failedPrecondition', failure(cause.message), { cause });
      const code = cause.code === 'notFound' ? 'notFound' : 'unavailable';
      throw new ShoalError(code, failure(cause.message), { cause });
    }
  }

  /** Removes the copies of images that no tag has any more. `MissedDrops` covers a node that does not respond. */
  async #drop(ids: readonly string[], signal: AbortSignal): Promise<void> {
    await dropUnused(nodesOf(this.#parts, { signal }), ids);
  }

  /** A certificate may outlive its node's membership. */
  async #viewFor({ peer, signal }: ServerCall): Promise<StoreView> {
    const view = await freshView(this.#parts, { signal });
    if (view.node(peer.nodeId) !== undefined) return view;
    throw new ShoalError('permissionDenied', 'the caller is not a node of this cluster');
  }
}

function checkedTag(image: string): string {
  if (!isImageReference(image) || digestOf(image) !== '' || image.startsWith('sha256:'))
    throw invalid('give the image as NAME or NAME:TAG, such as api:42');
  return canonicalTag(image);
}
