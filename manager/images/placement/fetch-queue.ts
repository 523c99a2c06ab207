import { isShoalError, type ShoalError } from '../../../common/pure/errors.ts';
import { ProgressMarks } from '../../../common/pure/text/progress-text.ts';
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { newFetchImageRequest } from '../../../proto/gen/images.ts';
import type { FetchImageResponse, SparePull } from '../../../proto/gen/images.ts';
import { newImagePaths, type ImagePaths } from '../../../proto/gen/objects.ts';
import { imageFetchesClient, imageOriginsClient } from '../../../proto/rpc/images.ts';
import { nodeImagesClient, spareImagesClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { runStep, type StepPolicy } from '../../leader/node-step.ts';
import type { ImageNeed } from '../../orchestrator/update/image-needs.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { fileDeployOf } from '../../stacks/files/rules/file-conflicts.ts';
import { fetchRequestOf, imageOf } from '../rules/image-fetch.ts';
import { pinnedImage } from '../rules/image-pin.ts';
import { isOfHub, PullLimits } from './pull-limits.ts';
import { checkMs, type CopiesParts } from './spare-copies.ts';

/** Longer than the pause between two progress messages of a pull. */
const progressPollMs = 45_000;
/** Bounds of what a node can make the managers store for an image. */
const pathsMax = 64;
const pathLengthMax = 256;
/** The pause before a standby's next fetch. Disk care spares every service's images, but `docker image prune` does not. */
const againMs = { done: 900_000, failed: 60_000, unknown: 10_000, deferred: checkMs };

type Purpose = 'deploy' | 'move' | 'standby' | 'spare';
type Policy = StepPolicy & { readonly perNode: number; readonly deadlineMs: number };

/** Each purpose has its own share of a node's calls, so a deploy waits for no other fetch. A release or an update owns its deadline. */
const policies: Record<Purpose, Policy> = {
  deploy: { perNode: 4, repeat: 'until-removed', deadlineMs: deadlines.imageFetchMs },
  move: { perNode: 4, repeat: 'bounded', deadlineMs: deadlines.movePullMs },
  standby: { perNode: 1, repeat: 'never', deadlineMs: deadlines.imageFetchMs },
  spare: { perNode: 1, repeat: 'bounded', deadlineMs: deadlines.sparePullMs },
};

export interface Outcome {
  /** `unknown` follows an error that says nothing about the image, and `deferred` waits for Docker Hub's limit. */
  readonly state: 'done' | 'failed' | 'unknown' | 'deferred';
  readonly error?: ShoalError;
  readonly paths?: readonly ImagePaths[];
  readonly spare?: SparePull;
}

/** What is known about a need while it is listed. */
interface Fetch {
  readonly purpose: Purpose;
  readonly cancel: AbortController;
  readonly marks: ProgressMarks;
  need: ImageNeed;
  outcome?: Outcome;
  polledAtMs: number;
  progress?: string;
  isAdvancing?: boolean;
}

/** Has the nodes fetch what the leader needs on them ahead of time. */
export class FetchQueue {
  readonly limits: PullLimits;
  readonly #parts: CopiesParts;
  readonly #onOutcome: ((need: ImageNeed) => void) | undefined;
  readonly #listed = new Map<string, Fetch>();
  /** The number of running fetches, by purpose and node. */
  readonly #running = new Map<string, number>();
  readonly #ended = new Wakeup();

  /** @param onOutcome is called after each fetch for a standby or a spare */
  constructor(parts: CopiesParts, onOutcome?: (need: ImageNeed) => void) {
    this.#parts = parts;
    this.#onOutcome = onOutcome;
    this.limits = new PullLimits(parts.clock);
  }

  get({ key }: ImageNeed): Readonly<Fetch> | undefined {
    return this.#listed.get(key);
  }

  countRunning(purpose: Purpose, nodeId: string): number {
    return this.#running.get(`${purpose} ${nodeId}`) ?? 0;
  }

  /** Replaces the needs of one purpose: it starts the new ones in `group`, and cancels those that are gone. */
  list(purpose: Purpose, needs: readonly ImageNeed[], group: TaskGroup): void {
    const keys = new Set(needs.map(({ key }) => key));
    for (const [key, fetch] of this.#listed) {
      if (fetch.purpose !== purpose || keys.has(key)) continue;
      fetch.cancel.abort();
      this.#listed.delete(key);
    }
    const nowMs = this.#parts.clock.nowMs();
    for (const need of needs) {
      const fetch = this.#listed.getOrInsertComputed(need.key, () => {
        const cancel = new AbortController();
        const added = { purpose, need, cancel, marks: new ProgressMarks(), polledAtMs: nowMs };
        group.spawn(need.key, (signal) => this.#serve(added, signal));
        return added;
      });
      fetch.need = need;
      if (purpose !== 'deploy' || fetch.outcome || nowMs < fetch.polledAtMs + progressPollMs)
        continue;
      fetch.polledAtMs = nowMs;
      group.spawn(`${need.key}/progress`, (signal) => this.#poll(fetch, signal));
    }
  }

  /** Waits for the need's turn on its node, and fetches once. */
  async fetch(purpose: Purpose, need: ImageNeed, signal: AbortSignal): Promise<Outcome> {
    const { nodeId } = need;
    const { perNode, repeat } = policies[purpose];
    while (this.countRunning(purpose, nodeId) >= perNode) await this.#ended.next(signal);
    this.#running.set(`${purpose} ${nodeId}`, this.countRunning(purpose, nodeId) + 1);
    const nodes = [{ nodeId, nodeName: nodeNameOf(this.#parts.proposer.view, nodeId) }];
    const step = { nodes, repeat: need.archive ? 'never' : repeat, signal } as const;
    try {
      return await runStep(this.#parts, step, () => this.#call(purpose, need, signal));
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      return { state: isFailure(purpose, need, error) ? 'failed' : 'unknown', error };
    } finally {
      this.#running.set(`${purpose} ${nodeId}`, this.countRunning(purpose, nodeId) - 1);
      this.#ended.notify();
    }
  }

  async #serve(fetch: Fetch, outer: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([outer, fetch.cancel.signal]);
    try {
      for (;;) {
        fetch.outcome = await this.fetch(fetch.purpose, fetch.need, signal);
        if (fetch.purpose !== 'deploy') this.#onOutcome?.(fetch.need);
        if (fetch.purpose !== 'standby') return;
        await this.#parts.clock.sleep(againMs[fetch.outcome.state], signal);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #poll(fetch: Fetch, signal: AbortSignal): Promise<void> {
    const { proposer, channelTo } = this.#parts;
    const { nodeId, spec, filesOf } = fetch.need;
    const request = newFetchImageRequest({ image: filesOf ?? pinnedImage(proposer.view, spec) });
    const options = { signal, deadlineMs: progressPollMs };
    const call = imageFetchesClient(channelTo(nodeId)).readProgress(request, options);
    const text = (await orUndefined(call, signal))?.text;
    fetch.isAdvancing =
      text !== undefined && fetch.marks.advances(text) && fetch.progress !== undefined;
    if (text !== undefined) fetch.progress = text;
  }

  async #call(purpose: Purpose, need: ImageNeed, signal: AbortSignal): Promise<Outcome> {
    const { view } = this.#parts.proposer;
    const { spec, formerImage, filesOf, archive, keepsCopy = false } = need;
    const channel = this.#parts.channelTo(need.nodeId);
    const client = imageFetchesClient(channel);
    const options = { signal, deadlineMs: archive?.waitMs ?? policies[purpose].deadlineMs };
    const request = { ...fetchRequestOf(view, spec), keepsCopy };
    if (archive) {
      const image = { image: imageOf(spec), sizeBytes: archive.sizeBytes };
      await nodeImagesClient(channel).archiveImage(image, options);
      return { state: 'done' };
    }
    if (filesOf) {
      const trees = spec.task?.container?.trees ?? [];
      const files = { serviceId: filesOf, trees, ...fileDeployOf(view, spec) };
      await client.prepareFiles(files, options);
      return { state: 'done' };
    }
    if (purpose === 'spare') {
      const spare = await spareImagesClient(channel).pullSpare(request, options);
      if (spare.hasBegun && isOfHub(request)) this.limits.countHubPull();
      return { state: 'done', spare };
    }
    // A standby's fetch is repeated, and only one that finds no copy on the node counts as a pull.
    const isHubPull =
      purpose === 'standby' && isOfHub(request) && !(await this.#hasCopy(need, signal));
    if (isHubPull && !need.isUrgent && this.limits.hubWait()) return { state: 'deferred' };
    const fetched = await client.fetchImage(request, options);
    if (isHubPull) this.limits.countHubPull();
    if (!fetched.isInspected) return { state: 'done' };
    const paths = [pathsIn(imageOf(spec), fetched)];
    if (!formerImage || formerImage === imageOf(spec)) return { state: 'done', paths };
    const image = pinnedImage(view, spec, formerImage);
    const inspection = client.fetchImage(
      { ...request, image, registryAuth: '', keepsCopy: true },
      { signal, deadlineMs: deadlines.formerImageMs },
    );
    // The check of the volumes does without a former image that is gone.
    const former = await orUndefined(inspection, signal);
    return { state: 'done', paths: former ? [...paths, pathsIn(formerImage, former)] : paths };
  }

  async #hasCopy({ nodeId, spec }: ImageNeed, signal: AbortSignal): Promise<boolean> {
    const { proposer, channelTo } = this.#parts;
    const origin = imageOriginsClient(channelTo(nodeId)).readOrigin(
      { image: pinnedImage(proposer.view, spec), containerId: '' },
      { signal, deadlineMs: deadlines.spareCheckMs },
    );
    return (await orUndefined(origin, signal)) !== undefined;
  }
}

/** A failure ends a release or a move, bars a standby's takeover, or is reported as a risk. */
function isFailure(purpose: Purpose, { filesOf }: ImageNeed, { code }: ShoalError): boolean {
  // The task tries again itself, but it would find the same full disk or the same database.
  if (filesOf) return code === 'diskFull' || code === 'failedPrecondition';
  // A node may keep no archives, or fetch images only for its tasks.
  if (purpose === 'deploy') return code !== 'notImplemented';
  if (purpose === 'move') return code !== 'timeout';
  if (purpose === 'spare') return code === 'notFound';
  return ['notFound', 'engineRefused', 'invalidArgument', 'diskFull'].includes(code);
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
