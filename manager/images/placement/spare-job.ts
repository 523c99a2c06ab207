import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { mapInSteps } from '../../../common/pure/steps.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import type { FetchImageRequest } from '../../../proto/gen/images.ts';
import { newPulledImage, newPulledImageStatus, Table } from '../../../proto/gen/objects.ts';
import { catchUp, runJobs, type Subscribe, wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderWriterParts, type Write } from '../../leader/leader-writer.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { isReporting } from '../../store/node-status.ts';
import type { SpareNeed } from './rules/spare-needs.ts';
import { standbyNeeds, type StandbyNeed } from './rules/standby-needs.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { standbyGroups } from '../../standby/rules/pairs.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { putHome, readVolume } from '../../volumes/rules/changes.ts';
import { fetchRequestOf } from '../rules/image-fetch.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { checkMs, SpareCopies, type CopiesParts, type Pass } from './spare-copies.ts';
import { planSpares, type SparePlan } from './rules/spare-plan.ts';
import { SparePuller, type StandbyOutcome } from './spare-puller.ts';

/** The shortest time between two passes. Each task of the cluster adds a millisecond. */
const pauseMs = 1000;
const silentRetryMs = 10_000;
/** A copy that is missing for this long is a risk, even if nothing has failed. */
const lateMs = 600_000;
/** How many nodes are tried for one need. Each may receive the registry's login. */
const triedMax = 3;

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

type KeeperParts = LeaderWriterParts & CopiesParts & { readonly subscribe: Subscribe };

interface Image {
  readonly request: FetchImageRequest;
  readonly copies: SpareCopies;
}

interface Need extends SpareNeed {
  readonly images: readonly Image[];
}

interface Pull extends Image {
  readonly node: NodeRow;
}

/**
 * The leader's job that places the images that a failover needs. It stores which nodes have each
 * pulled image, and why a standby's node lacks one. It runs one spare pull at a time, and one fetch
 * on each standby's node.
 */
export class SpareKeeper {
  readonly #parts: KeeperParts;
  readonly #writer: LeaderWriter;
  readonly #standbyWriter: LeaderWriter;
  readonly #puller: SparePuller;
  readonly #slicer: Slicer;
  readonly #copies = new Map<string, SpareCopies>();
  readonly #standbyOutcomes = new Map<string, StandbyOutcome>();
  readonly #fetchingNodes = new Set<NodeId>();
  #isPulling = false;
  /** When the next spare pass is due, even if the store does not change. */
  #dueMs = 0;

  constructor(parts: KeeperParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'images');
    this.#standbyWriter = new LeaderWriter(parts, term, 'standbys');
    this.#puller = new SparePuller(parts);
    this.#slicer = new Slicer(parts.clock);
  }

  async run(signal: AbortSignal): Promise<void> {
    using wakeup = wakeOn(this.#parts.subscribe, watched);
    await catchUp(this.#parts, signal);
    // A spare pass waits for silent nodes, and a stale `standbyImageError` would bar a takeover meanwhile.
    await runJobs(signal, {
      standbys: (_, group) => this.#keepStandbys(group, wakeup),
      spares: (_, group) => this.#keepSpares(group, wakeup),
    });
  }

  async #keepSpares(group: TaskGroup, wakeup: Wakeup): Promise<void> {
    const { proposer, clock } = this.#parts;
    const { signal } = group;
    for (const { id } of proposer.view.rows(Table.pulledImages)) this.#copiesOf(id);
    while (!signal.aborted) {
      this.#dueMs = clock.nowMs() + checkMs;
      // A pass that began during a pull may choose that pull again.
      const mayPull = !this.#isPulling;
      const plan = await this.#slicer.run(planSpares(proposer.view), signal);
      const pull = await this.#pass(plan, { nowMs: clock.nowMs(), silent: new Set(), signal });
      if (pull !== undefined && mayPull) {
        this.#isPulling = true;
        group.spawn('pull', async () => {
          const { node, request, copies } = pull;
          await this.#puller.pull(
            node,
            request,
            copies,
            AbortSignal.any([signal, copies.use.signal]),
          );
          this.#isPulling = false;
          wakeup.notify();
        });
      }
      while (this.#changes(proposer.view))
        await this.#writer.write((view) => this.#changes(view), signal);
      await clock.sleep(pauseMs + plan.size, signal);
      const durationMs = Math.max(0, Math.ceil(this.#dueMs - clock.nowMs()));
      await (this.#copies.size === 0
        ? wakeup.wait(signal)
        : wakeup.waitUpTo({ clock, durationMs, signal }));
    }
  }

  /** @param spares is notified too, because a fetch changes the copies */
  async #keepStandbys(group: TaskGroup, spares: Wakeup): Promise<void> {
    const { clock, subscribe } = this.#parts;
    const { signal } = group;
    using wakeup = wakeOn(subscribe, watched);
    while (!signal.aborted) {
      const dueMs = await this.#serveStandbys(group, () => {
        wakeup.notify();
        spares.notify();
      });
      await clock.sleep(pauseMs, signal);
      const durationMs = Math.max(0, Math.ceil(dueMs - clock.nowMs()));
      await wakeup.waitUpTo({ clock, durationMs, signal });
    }
  }

  /** Starts the standbys' fetches that are due, and stores the outcomes of the earlier ones. @returns when to run again */
  async #serveStandbys(group: TaskGroup, wake: () => void): Promise<number> {
    const {
      proposer: { view },
      clock,
    } = this.#parts;
    const outcomes = this.#standbyOutcomes;
    const groups = standbyGroups(view).map((pairs) => ({
      pairs,
      needs: standbyNeeds(view, pairs),
    }));
    const all = new Map(groups.flatMap(({ needs }) => needs).map((need) => [need.key, need]));
    for (const key of outcomes.keys()) if (!all.has(key)) outcomes.delete(key);
    let nextMs = clock.nowMs() + checkMs;
    for (const [key, need] of all) {
      if (this.#fetchingNodes.has(need.nodeId) || !isReporting(view.node(need.nodeId))) continue;
      const dueMs = outcomes.get(key)?.dueMs ?? 0;
      if (dueMs > clock.nowMs()) {
        nextMs = Math.min(nextMs, dueMs);
        continue;
      }
      this.#fetchingNodes.add(need.nodeId);
      group.spawn('standby image', async (signal) => {
        outcomes.set(key, await this.#puller.fetchForStandby(need, signal));
        this.#copies.get(need.request.image)?.expire(need.nodeId);
        this.#fetchingNodes.delete(need.nodeId);
        wake();
      });
    }
    const writes = groups.flatMap(({ pairs, needs }) => this.#standbyChanges(view, pairs, needs));
    for (const write of writes) await this.#standbyWriter.submit(write, group.signal);
    // The next pass repeats a write that was refused.
    return writes.length > 0 ? clock.nowMs() : nextMs;
  }

  #standbyChanges(
    view: StoreView,
    pairs: readonly VolumeRow[],
    needs: readonly StandbyNeed[],
  ): readonly Write[] {
    const vital = needs.filter(({ isVital }) => isVital);
    const errors = vital.map(({ key }) => this.#standbyOutcomes.get(key)?.error);
    const standbyImageError = errors.find(Boolean) ?? '';
    if (standbyImageError === '' && errors.includes(undefined)) return [];
    const action = standbyImageError === '' ? 'standby has its images' : 'standby lacks an image';
    return pairs
      .filter(({ home }) => home.standbyImageError !== standbyImageError)
      .map(({ id, home }) => ({
        reason: reasonWith(action, id),
        reads: readVolume(view, id),
        ops: [putHome(id, { ...home, standbyImageError })],
      }));
  }

  /** Updates what is known about the copies, and returns the next pull. */
  async #pass(plan: SparePlan, pass: Pass): Promise<Pull | undefined> {
    const { view } = this.#parts.proposer;
    const needs = plan.needs.map((need) => {
      const requests = need.services.map(({ current }) => fetchRequestOf(view, current.spec));
      return {
        ...need,
        images: requests.map((request) => ({ request, copies: this.#copiesOf(request.image) })),
      };
    });
    for (const [image, copies] of this.#copies) {
      const users = plan.users.get(image);
      if (users === undefined) {
        copies.use.abort(new Error('the image is no longer needed'));
        this.#copies.delete(image);
      } else await copies.refresh(users, pass);
    }
    const open = await this.#slicer.run(
      mapInSteps(needs, (need) => (isMet(view, need) ? [] : [need])),
      pass.signal,
    );
    const pulls: Pull[] = [];
    for (const need of open.flat()) pulls.push(...(await this.#pullsFor(need, pass)));
    this.#noteMissing(
      open.flat().filter((need) => !isMet(view, need)),
      pass,
    );
    if (pass.silent.size > 0) this.#dueMs = Math.min(this.#dueMs, pass.nowMs + silentRetryMs);
    // A pull that has failed before must not hold up the others.
    const tries = ({ node, request }: Pull): number => this.#puller.pullsOf(node, request);
    // A standby's fetch may be bringing the same image.
    return pulls
      .filter(({ node }) => !this.#fetchingNodes.has(node.id))
      .toSorted((left, right) => tries(left) - tries(right))[0];
  }

  /** The pulls that could begin for the need, best first. If there is none, it notes the obstacle. */
  async #pullsFor(need: Need, pass: Pass): Promise<readonly Pull[]> {
    const missing: (Pull & { readonly isKnown: boolean })[] = [];
    for (const node of await this.#candidates(need, pass.signal)) {
      for (const image of need.images) {
        const isKnown = await image.copies.check(node.id, pass);
        if (!image.copies.holders.has(node.id)) missing.push({ ...image, node, isKnown });
      }
      const lacking = missing.filter((one) => one.node === node).length;
      if (lacking === 0) return [];
      // The node that has some of a group's images gets the others.
      if (lacking < need.images.length) break;
    }
    const waits = missing.map(({ node, request }) => this.#puller.waitOf(node, request));
    const pulls = missing.filter(
      (one, at) => one.isKnown && one.copies.source === 'registry' && !waits[at],
    );
    for (const [at, { copies }] of [...missing.entries()].toReversed()) {
      const cause =
        copies.source === 'local' ? 'it was built or loaded on its node' : waits[at]?.cause;
      if (cause && !pulls.some((one) => one.copies === copies)) copies.obstacle = cause;
      this.#dueMs = Math.min(this.#dueMs, waits[at]?.untilMs ?? Infinity);
    }
    return pulls;
  }

  /** Prefers the node that has most of the images already, then the one that a failover would load least. */
  async #candidates({ suits, images }: Need, signal: AbortSignal): Promise<readonly NodeRow[]> {
    const { view } = this.#parts.proposer;
    const all = [...this.#copies.values()];
    const steps = mapInSteps([...view.nodes()], (node) => {
      if (healthOf(node) !== 'healthy' || !suits(node)) return [];
      const isHeld = ({ holders }: SpareCopies): boolean => holders.has(node.id);
      const held = images.filter(({ copies }) => isHeld(copies)).length;
      const load = view.tasksOfNode(node.id).filter(isLive).length + all.filter(isHeld).length;
      return [{ node, held: this.#puller.refusalOf(node) ? -1 : held, load }];
    });
    return (await this.#slicer.run(steps, signal))
      .flat()
      .toSorted((left, right) => right.held - left.held || left.load - right.load)
      .slice(0, triedMax)
      .map(({ node }) => node);
  }

  #noteMissing(needs: readonly Need[], { nowMs }: Pass): void {
    const missing = new Set(needs.flatMap(({ images }) => images).map(({ copies }) => copies));
    for (const copies of this.#copies.values()) {
      copies.missingSinceMs = missing.has(copies) ? (copies.missingSinceMs ?? nowMs) : undefined;
      if (copies.missingSinceMs === undefined) copies.obstacle = '';
      else if (nowMs >= copies.missingSinceMs + lateMs)
        copies.obstacle ||=
          copies.source === 'unknown'
            ? 'no node says which image the tag names'
            : 'its pull is slow, or waits for other pulls, a slow node, or the pause after a prune';
    }
  }

  #copiesOf(image: string): SpareCopies {
    const copies = this.#copies.get(image) ?? new SpareCopies(this.#parts, image);
    this.#copies.set(image, copies);
    return copies;
  }

  /** The change set has no reads, because only this job writes the table. */
  #changes(view: StoreView): Write | undefined {
    const unused = view.rows(Table.pulledImages).filter(({ id }) => !this.#copies.has(id));
    const ops = unused.map(({ id }) => deleteOp(Table.pulledImages, id));
    for (const [id, { holders, obstacle }] of this.#copies) {
      const stored = view.row(Table.pulledImages, id)?.status;
      const status = newPulledImageStatus({ holders: [...holders].toSorted(), obstacle });
      if (stored === undefined)
        ops.push(createOp({ kind: 'pulledImage', value: newPulledImage({ id, status }) }));
      else if (stored.obstacle !== obstacle || stored.holders.join() !== status.holders.join())
        ops.push(
          putOp(
            { ...homeOf.pulledImageStatus, key: id },
            { kind: 'pulledImageStatus', value: status },
          ),
        );
    }
    if (ops.length === 0) return undefined;
    return { reason: 'spare image upkeep', reads: [], ops: ops.slice(0, limits.deciderChunkOps) };
  }
}

function isMet(view: StoreView, { images, suits }: Need): boolean {
  return [...(images[0]?.copies.holders ?? [])].some((id) => {
    const node = view.node(asId(id));
    return (
      node !== undefined && images.every(({ copies }) => copies.holders.has(id)) && suits(node)
    );
  });
}
