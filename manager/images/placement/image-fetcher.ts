import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Table, newImagePaths, type ImagePaths } from '../../../proto/gen/objects.ts';
import { imageFetchesClient, nodeImagesClient } from '../../../proto/rpc/images.ts';
import { type Subscribe, wakeOn, watchTables } from '../../leader/jobs.ts';
import {
  pollPauseMs,
  type ImageFetches,
  type ImageNeed,
  type MissingImage,
} from '../../orchestrator/update/image-needs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { fileDeployOf } from '../../stacks/files/rules/file-conflicts.ts';
import { needsOfRelease, needsOfUpdate } from './rules/needed-fetches.ts';
import { activeRelease } from '../../stacks/rules/stack.ts';
import { fetchRequestOf, imageOf } from '../rules/image-fetch.ts';
import { UpdatingServices } from '../../stacks/release/updating-services.ts';
import { deadlines } from '../../deadlines.ts';
import { describeImpairment } from '../../lifecycle/node-health.ts';
import { newFetchImageRequest, type FetchImageResponse } from '../../../proto/gen/images.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { pinnedImage } from '../rules/image-pin.ts';
import { runStep } from '../../leader/node-step.ts';
import { ProgressMarks } from '../../../common/pure/text/progress-text.ts';

/** Longer than the pause between two progress messages of a pull. */
const progressPollMs = 45_000;
/** Leaves room for the node's other calls. */
const fetchesPerNode = 4;
/** Bounds of what a node can make the managers store for an image. */
const pathsMax = 64;
const pathLengthMax = 256;

interface ImageFetcherParts {
  readonly view: () => StoreView;
  readonly subscribe: Subscribe;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly clock: Clock;
}

interface Fetch {
  readonly nodeId: NodeId;
  readonly cancel: AbortController;
  /** Undefined while the node works, and empty once it has the image. */
  error?: string;
  polledAtMs: number;
  progress?: string;
  readonly marks: ProgressMarks;
  isAdvancing?: boolean;
  readonly paths: Map<string, ImagePaths>;
}

/** The leader's job that has nodes fetch the images for which releases and updates wait. */
export class ImageFetcher implements ImageFetches {
  readonly #parts: ImageFetcherParts;
  #fetches = new Map<string, Fetch>();

  constructor(parts: ImageFetcherParts) {
    this.#parts = parts;
  }

  ofUpdate(view: StoreView, service: ServiceRow): MissingImage | undefined {
    return this.missing(view, needsOfUpdate(view, service));
  }

  missing(view: StoreView, needs: readonly ImageNeed[]): MissingImage | undefined {
    const errorOf = ({ key }: ImageNeed): string | undefined => this.#fetches.get(key)?.error;
    const failed = needs.find((need) => need.isRequired && (errorOf(need) ?? '') !== '');
    const need = failed ?? needs.find((one) => errorOf(one) === undefined);
    const node = need && view.node(need.nodeId);
    if (need === undefined || node === undefined) return undefined;
    const impairment = describeImpairment(node);
    const name = impairment === '' ? nodeName(node) : `${nodeName(node)} (${impairment})`;
    const text = failed
      ? `${name} cannot ${need.filesOf ? 'update the files' : 'fetch the image'}: ${errorOf(failed)}`
      : `${need.filesOf ? 'its files' : `image ${canonicalTag(imageOf(need.spec))}`} on ${name}`;
    const isAdvancing = needs.some(
      (one) => errorOf(one) === undefined && this.#fetches.get(one.key)?.isAdvancing === true,
    );
    const progress = this.#fetches.get(need.key)?.progress;
    return { hasFailed: failed !== undefined, isAdvancing, text, progress };
  }

  declaredPaths(needs: readonly ImageNeed[]): ReadonlyMap<string, ImagePaths> {
    return new Map(needs.flatMap(({ key }) => [...(this.#fetches.get(key)?.paths ?? [])]));
  }

  /** Runs for one term, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { subscribe, clock } = this.#parts;
    const fetches = (this.#fetches = new Map<string, Fetch>());
    await using group = new TaskGroup(signal);
    using updating = new UpdatingServices(this.#parts.view, subscribe);
    using changed = wakeOn(subscribe, 'all');
    let stepAtMs = -Infinity;
    using _steps = watchTables(subscribe, [Table.stacks, Table.releaseParts], () => {
      stepAtMs = clock.nowMs();
    });
    while (!group.signal.aborted) {
      if (!this.#pass(fetches, updating.list(), group)) await changed.wait(group.signal);
      await clock.sleep(pollPauseMs(clock.nowMs() - stepAtMs), group.signal).catch(() => undefined);
    }
  }

  /** Starts the fetches that are needed and forgets the others. Returns true while any is unfinished. */
  #pass(fetches: Map<string, Fetch>, updating: readonly ServiceRow[], group: TaskGroup): boolean {
    const view = this.#parts.view();
    const releases = view.rows(Table.stacks).flatMap((stack) => activeRelease(stack) ?? []);
    const needs = [
      ...releases.flatMap((release) => needsOfRelease(view, release).flatMap((one) => one.needs)),
      ...updating.flatMap((service) => needsOfUpdate(view, service)),
    ];
    const nowMs = this.#parts.clock.nowMs();
    const keys = new Set(needs.map(({ key }) => key));
    for (const [key, { cancel }] of fetches) {
      if (keys.has(key)) continue;
      cancel.abort();
      fetches.delete(key);
    }
    for (const need of needs.filter(({ key }) => !fetches.has(key))) {
      const { key, nodeId } = need;
      const busy = fetches.values().filter((one) => one.nodeId === nodeId && !('error' in one));
      if (busy.toArray().length >= fetchesPerNode) continue;
      const fetch: Fetch = {
        nodeId,
        cancel: new AbortController(),
        polledAtMs: nowMs,
        paths: new Map(),
        marks: new ProgressMarks(),
      };
      fetches.set(key, fetch);
      group.spawn(key, async (outer) => {
        const signal = AbortSignal.any([outer, fetch.cancel.signal]);
        try {
          fetch.error = await this.#fetch(need, fetch, signal);
        } catch (error) {
          if (!signal.aborted) throw error;
        }
      });
    }
    for (const need of needs) {
      const fetch = fetches.get(need.key);
      if (!fetch || 'error' in fetch || nowMs < fetch.polledAtMs + progressPollMs) continue;
      fetch.polledAtMs = nowMs;
      group.spawn(`${need.key}/progress`, (signal) => this.#poll(need, fetch, signal));
    }
    return needs.some(({ key }) => fetches.get(key)?.error === undefined);
  }

  async #poll(need: ImageNeed, fetch: Fetch, signal: AbortSignal): Promise<void> {
    const { nodeId, spec, filesOf } = need;
    const request = newFetchImageRequest({
      image: filesOf ?? pinnedImage(this.#parts.view(), spec),
    });
    try {
      const client = imageFetchesClient(this.#parts.channelTo(nodeId));
      const { text } = await client.readProgress(request, { signal, deadlineMs: progressPollMs });
      fetch.isAdvancing = fetch.marks.advances(text) && fetch.progress !== undefined;
      fetch.progress = text;
    } catch (error) {
      if (!signal.aborted && !isShoalError(error)) throw error;
      fetch.isAdvancing = false;
    }
  }

  /** Returns why the node cannot get the image, or an empty text. The release or the update owns the deadline. */
  async #fetch(
    { nodeId, spec, formerImage, filesOf, archive }: ImageNeed,
    { paths }: Fetch,
    signal: AbortSignal,
  ): Promise<string> {
    const { view, channelTo, clock } = this.#parts;
    const step = { nodes: [{ nodeId }], repeat: 'until-removed', signal } as const;
    try {
      if (archive) {
        const request = { image: imageOf(spec), sizeBytes: archive.sizeBytes };
        const options = { signal, deadlineMs: archive.waitMs };
        await nodeImagesClient(channelTo(nodeId)).archiveImage(request, options);
        return '';
      }
      return await runStep({ proposer: { view: view() }, clock }, step, async () => {
        const client = imageFetchesClient(channelTo(nodeId));
        const options = { signal, deadlineMs: deadlines.imageFetchMs };
        const { trees = [] } = spec.task?.container ?? {};
        if (filesOf) {
          const files = { serviceId: filesOf, trees, ...fileDeployOf(view(), spec) };
          return client.prepareFiles(files, options).then(() => '');
        }
        const request = fetchRequestOf(view(), spec);
        const fetched = await client.fetchImage(request, options);
        if (!fetched.isInspected) return '';
        paths.set(imageOf(spec), pathsIn(imageOf(spec), fetched));
        if (!formerImage || paths.has(formerImage)) return '';
        // The check does without a former image that is gone.
        const former = await client
          .fetchImage(
            {
              ...request,
              image: pinnedImage(view(), spec, formerImage),
              registryAuth: '',
              keepsCopy: true,
            },
            { signal, deadlineMs: deadlines.formerImageMs },
          )
          .catch(() => undefined);
        if (former !== undefined) paths.set(formerImage, pathsIn(formerImage, former));
        return '';
      });
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      // The task tries again itself, but it would find the same full disk or the same database.
      if (filesOf && error.code !== 'diskFull' && error.code !== 'failedPrecondition') return '';
      // A node may keep no archives, or fetch images only for its tasks.
      return error.code === 'notImplemented' ? '' : error.message;
    }
  }
}

function pathsIn(image: string, { volumePaths, pgdata, database }: FetchImageResponse): ImagePaths {
  const paths = volumePaths
    .filter(({ length }) => length <= pathLengthMax)
    .map(containerPathOf)
    .toSorted()
    .slice(0, pathsMax);
  const texts = {
    pgdata: pgdata.slice(0, pathLengthMax),
    database: database.slice(0, pathLengthMax),
  };
  return newImagePaths({ image, paths, ...texts });
}
