import { ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import { Table, type ImagePaths } from '../../../proto/gen/objects.ts';
import { catchUp, runJobs, wakeOn, watchTables } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts, type Write } from '../../leader/leader-writer.ts';
import { describeImpairment } from '../../lifecycle/node-health.ts';
import { pollPauseMs, type ImageFetches } from '../../orchestrator/update/image-needs.ts';
import type { ImageNeed, MissingImage } from '../../orchestrator/update/image-needs.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName, nodeNameOf } from '../../specs/nodes/names.ts';
import { UpdatingServices } from '../../stacks/release/updating-services.ts';
import { activeRelease } from '../../stacks/rules/stack.ts';
import { standbyGroups } from '../../standby/rules/pairs.ts';
import { isReporting } from '../../store/node-status.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun } from '../../volumes/operation.ts';
import { putHome, readVolume } from '../../volumes/rules/changes.ts';
import { imageOf } from '../rules/image-fetch.ts';
import { FetchQueue } from './fetch-queue.ts';
import { needsOfRelease, needsOfUpdate } from './rules/needed-fetches.ts';
import { moveNeeds, standbyNeeds } from './rules/volume-needs.ts';
import { SpareChooser } from './spare-chooser.ts';
import { checkMs, type CopiesParts } from './spare-copies.ts';

/** The shortest time between two passes over the standbys or the spares. */
const pauseMs = 1000;

const watched = [
  Table.clusters,
  Table.services,
  Table.tasks,
  Table.nodes,
  Table.stacks,
  Table.volumes,
  Table.imagePins,
  Table.registryLogins,
];

type PlacerParts = LeaderJobParts & CopiesParts;

/** The leader's job that brings images to nodes before their tasks need them. It lists the needs, and `FetchQueue` serves them. */
export class ImagePlacer implements ImageFetches {
  readonly #parts: PlacerParts;
  #queue: FetchQueue;

  constructor(parts: PlacerParts) {
    this.#parts = parts;
    this.#queue = new FetchQueue(parts);
  }

  ofUpdate(view: StoreView, service: ServiceRow): MissingImage | undefined {
    return this.missing(view, needsOfUpdate(view, service));
  }

  missing(view: StoreView, needs: readonly ImageNeed[]): MissingImage | undefined {
    const queue = this.#queue;
    const open = needs.filter((one) => queue.get(one)?.outcome === undefined);
    const failed = this.#firstFailed(needs);
    const need = failed?.need ?? open[0];
    const node = need && view.node(need.nodeId);
    if (need === undefined || node === undefined) return undefined;
    const impairment = describeImpairment(node);
    const name = impairment === '' ? nodeName(node) : `${nodeName(node)} (${impairment})`;
    const text = failed
      ? `${name} cannot ${need.filesOf ? 'update the files' : 'fetch the image'}: ${failed.cause}`
      : `${need.filesOf ? 'its files' : `image ${canonicalTag(imageOf(need.spec))}`} on ${name}`;
    const isAdvancing = open.some((one) => queue.get(one)?.isAdvancing);
    const progress = queue.get(need)?.progress;
    return { hasFailed: failed !== undefined, isAdvancing, text, progress };
  }

  declaredPaths(needs: readonly ImageNeed[]): ReadonlyMap<string, ImagePaths> {
    const all = needs.flatMap((need) => this.#queue.get(need)?.outcome?.paths ?? []);
    return new Map(all.map((paths) => [paths.image, paths]));
  }

  /** The first step of a move. The pull then adds nothing to the downtime, and a node that cannot get an image does not get the volume. */
  async fetchForMove(run: OperationRun, signal: AbortSignal): Promise<void> {
    const { view } = this.#parts.proposer;
    for (const need of moveNeeds(view, run.volumes)) {
      const { state, error: cause } = await this.#queue.fetch('move', need, signal);
      if (state !== 'failed' || cause === undefined) continue;
      const text = `node ${nodeNameOf(view, need.nodeId)} cannot get the image of service ${need.spec.name}: ${cause.message}`;
      throw new ShoalError(cause.code, text, { cause, fields: cause.fields });
    }
  }

  /** Runs for one term. Each list is refreshed at its own pace, because a pass over the spares waits for silent nodes. */
  async run(term: number, signal: AbortSignal): Promise<void> {
    const parts = this.#parts;
    using standbysDue = wakeOn(parts.subscribe, watched);
    using sparesDue = wakeOn(parts.subscribe, watched);
    this.#queue = new FetchQueue(parts, (need) => {
      spares.expire(need);
      standbysDue.notify();
      sparesDue.notify();
    });
    const spares = new SpareChooser(parts, this.#queue, new LeaderWriter(parts, term, 'images'));
    const writer = new LeaderWriter(parts, term, 'standbys');
    await runJobs(signal, {
      deploys: (_, group) => this.#listDeploys(group),
      standbys: (_, group) =>
        this.#repeat(() => this.#listStandbys(writer, group), standbysDue, group),
      spares: (_, group) => this.#repeat(() => spares.list(group), sparesDue, group),
    });
  }

  /** @param pass returns when it is due again, even without a wakeup */
  async #repeat(pass: () => Promise<number>, wakeup: Wakeup, { signal }: TaskGroup): Promise<void> {
    const { clock } = this.#parts;
    await catchUp(this.#parts, signal);
    while (!signal.aborted) {
      const dueMs = await pass();
      await clock.sleep(pauseMs, signal);
      const durationMs = Math.max(0, Math.ceil(dueMs - clock.nowMs()));
      await wakeup.waitUpTo({ clock, durationMs, signal });
    }
  }

  async #listDeploys(group: TaskGroup): Promise<void> {
    const { proposer, subscribe, clock } = this.#parts;
    using updating = new UpdatingServices(() => proposer.view, subscribe);
    using changed = wakeOn(subscribe, 'all');
    let stepAtMs = -Infinity;
    using _steps = watchTables(subscribe, [Table.stacks, Table.releaseParts], () => {
      stepAtMs = clock.nowMs();
    });
    while (!group.signal.aborted) {
      const { view } = proposer;
      const releases = view.rows(Table.stacks).flatMap((stack) => activeRelease(stack) ?? []);
      const needs = [
        ...releases.flatMap((release) => needsOfRelease(view, release).flatMap((one) => one.needs)),
        ...updating.list().flatMap((service) => needsOfUpdate(view, service)),
      ];
      this.#queue.list('deploy', needs, group);
      if (needs.every((need) => this.#queue.get(need)?.outcome)) await changed.wait(group.signal);
      await clock.sleep(pollPauseMs(clock.nowMs() - stepAtMs), group.signal);
    }
  }

  async #listStandbys(writer: LeaderWriter, group: TaskGroup): Promise<number> {
    const { view } = this.#parts.proposer;
    const groups = standbyGroups(view);
    const all = groups.flatMap((pairs) => standbyNeeds(view, pairs));
    const reachable = all.filter(({ nodeId }) => isReporting(view.node(nodeId)));
    this.#queue.list('standby', reachable, group);
    const writes = groups.flatMap((pairs) => this.#standbyChanges(view, pairs));
    for (const write of writes) await writer.submit(write, group.signal);
    // The next pass repeats a write that was refused.
    return this.#parts.clock.nowMs() + (writes.length > 0 ? 0 : checkMs);
  }

  #firstFailed(needs: readonly ImageNeed[]): { need: ImageNeed; cause: string } | undefined {
    for (const need of needs) {
      const { state, error } = this.#queue.get(need)?.outcome ?? {};
      if (need.isRequired && state === 'failed') return { need, cause: error?.message ?? '' };
    }
    return undefined;
  }

  /** Stores why a standby's node lacks an image. The error bars a takeover, so it stays until the node has every required image. */
  #standbyChanges(view: StoreView, pairs: readonly VolumeRow[]): readonly Write[] {
    const needs = standbyNeeds(view, pairs);
    const failed = this.#firstFailed(needs);
    const isMet = (need: ImageNeed): boolean =>
      !need.isRequired || this.#queue.get(need)?.outcome?.state === 'done';
    if (failed === undefined && !needs.every(isMet)) return [];
    const text = failed ? `the image of service ${failed.need.spec.name}: ${failed.cause}` : '';
    const standbyImageError = text.slice(0, limits.taskTextLength);
    return pairs
      .filter(({ home }) => home.standbyImageError !== standbyImageError)
      .map(({ id, home }) => ({
        reason: reasonWith(failed ? 'standby lacks an image' : 'standby has its images', id),
        reads: readVolume(view, id),
        ops: [putHome(id, { ...home, standbyImageError })],
      }));
  }
}
