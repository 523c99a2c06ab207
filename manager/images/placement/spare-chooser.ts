import { asId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { mapInSteps } from '../../../common/pure/steps.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import type { FetchImageRequest } from '../../../proto/gen/images.ts';
import { newPulledImage, newPulledImageStatus, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import type { ImageNeed } from '../../orchestrator/update/image-needs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { planSpares, type SpareNeed, type SparePlan } from './rules/spare-needs.ts';
import { fetchRequestOf } from '../rules/image-fetch.ts';
import { pinnedImage } from '../rules/image-pin.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import type { FetchQueue, Outcome } from './fetch-queue.ts';
import { checkMs, SpareCopies, type CopiesParts, type Pass } from './spare-copies.ts';

const silentRetryMs = 10_000;
const busyMs = 10_000;
/** A copy that is missing for this long is a risk, even if nothing has failed. */
const lateMs = 600_000;
/** How many nodes are tried for one need. Each may receive the registry's login. */
const triedMax = 3;

interface Image {
  readonly spec: ServiceSpec;
  readonly request: FetchImageRequest;
  readonly copies: SpareCopies;
}

interface Need extends SpareNeed {
  readonly images: readonly Image[];
}

interface Pull extends Image {
  readonly node: NodeRow;
}

/** Tracks which nodes have each pulled image, and chooses the cluster's one spare pull. */
export class SpareChooser {
  readonly #parts: CopiesParts;
  readonly #queue: FetchQueue;
  readonly #writer: LeaderWriter;
  readonly #slicer: Slicer;
  readonly #copies = new Map<string, SpareCopies>();
  /** When the next pass is due, even if the store does not change. */
  #dueMs = 0;
  #pull: (Pull & ImageNeed) | undefined;

  constructor(parts: CopiesParts, queue: FetchQueue, writer: LeaderWriter) {
    this.#parts = parts;
    this.#queue = queue;
    this.#writer = writer;
    this.#slicer = new Slicer(parts.clock);
  }

  /** Lists the pull that still runs, or else the next one, and stores who holds each image. Returns when the next pass is due. */
  async list(group: TaskGroup): Promise<number> {
    const { signal } = group;
    const { proposer, clock } = this.#parts;
    const pass = { nowMs: clock.nowMs(), silent: new Set<string>(), signal };
    this.#dueMs = pass.nowMs + checkMs;
    for (const { id } of proposer.view.rows(Table.pulledImages)) this.#copiesOf(id);
    const outcome = this.#pull && this.#queue.get(this.#pull)?.outcome;
    if (this.#pull && outcome) await this.#recordOutcome(this.#pull, outcome, pass);
    const plan = await this.#slicer.run(planSpares(proposer.view), signal);
    const next = await this.#pass(plan, pass);
    if (outcome || !this.#pull || !plan.users.has(this.#pull.request.image)) {
      const key = `spare ${pass.nowMs}`;
      this.#pull = next && { ...next, key, nodeId: next.node.id, isRequired: false };
    }
    this.#queue.list('spare', this.#pull ? [this.#pull] : [], group);
    while (this.#changes(proposer.view))
      await this.#writer.write((view) => this.#changes(view), signal);
    // Each task of the cluster adds a millisecond to the pause.
    await clock.sleep(plan.size, signal);
    return this.#dueMs;
  }

  /** Has the next pass ask the node again after a fetch. */
  expire({ nodeId, spec }: ImageNeed): void {
    this.#copies.get(pinnedImage(this.#parts.proposer.view, spec))?.expire(nodeId);
  }

  async #recordOutcome(pull: Pull, { state, error, spare }: Outcome, pass: Pass): Promise<void> {
    const { node, request, copies } = pull;
    const name = nodeName(node);
    let cause = '';
    if (state === 'failed')
      cause = `${name} cannot pull it: ${error?.message.replace(`No such image: ${request.image}: `, '')}`;
    if (spare?.diskPercentMax)
      cause = `the disk of ${name} would be more than ${spare.diskPercentMax} % full`;
    if (spare?.hasBegun === false) {
      const untilMs = pass.nowMs + (cause ? checkMs : busyMs);
      return this.#queue.limits.recordRefusal(node.id, { cause, untilMs });
    }
    copies.expire(node.id);
    const isChecked = spare?.hasYielded === false && (await copies.check(node.id, pass));
    if (isChecked && !copies.holders.has(node.id))
      cause ||= `on ${name} the tag names another image than the one that runs`;
    this.#queue.limits.recordPull(node.id, request, cause);
  }

  /** Updates what is known about the copies, and returns the next pull. */
  async #pass(plan: SparePlan, pass: Pass): Promise<Pull | undefined> {
    const { view } = this.#parts.proposer;
    const needs = plan.needs.map((need) => {
      const images = need.services.map(({ current: { spec } }) => {
        const request = fetchRequestOf(view, spec);
        return { spec, request, copies: this.#copiesOf(request.image) };
      });
      return { ...need, images };
    });
    for (const [image, copies] of this.#copies) {
      const users = plan.users.get(image);
      if (users === undefined) this.#copies.delete(image);
      else await copies.refresh(users, pass);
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
    const tries = ({ node, request }: Pull): number => this.#queue.limits.pullsOf(node.id, request);
    // A standby's fetch may be bringing the same image.
    return pulls
      .filter(({ node }) => this.#queue.countRunning('standby', node.id) === 0)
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
    const waits = missing.map(({ node, request }) => this.#queue.limits.waitOf(node.id, request));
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
      return [{ node, held: this.#queue.limits.refusalOf(node.id) ? -1 : held, load }];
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
    return this.#copies.getOrInsertComputed(image, () => new SpareCopies(this.#parts, image));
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
