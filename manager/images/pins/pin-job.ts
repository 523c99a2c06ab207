import type { NodeId } from '../../../common/pure/ids.ts';
import { digestOf, registryOf } from '../../../common/pure/images/image-reference.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { newReadOriginRequest, type RegistryImage } from '../../../proto/gen/images.ts';
import {
  newImagePin,
  newImagePinSpec,
  ReleaseState,
  Table,
  type ImagePinSpec,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { imageOriginsClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts, type Write } from '../../leader/leader-writer.ts';
import { isMember, partsOf } from '../../stacks/rules/stack.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';
import { fetchRequestOf, imageOf } from '../rules/image-fetch.ts';
import { pinKey, pinnedImage, pinOf } from '../rules/image-pin.ts';
import { createOp, deleteOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { neededSpecs } from '../pushed/needed-images.ts';
import { choosePin } from './pin-choice.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

const pollMs = 2000;
/** The wait after a failed attempt doubles up to this. */
const retryMsMax = 300_000;
/** A registry's answer serves this long, because lookups count against the rate limit that deploys need. */
const answerMs = 86_400_000;
const silenceMs = 5000;
const deletionsMax = 200;
/** The reason of the change sets that the timeline leaves out. */
const upkeepReason = 'image pin upkeep';

interface PinnerParts extends LeaderJobParts, NodeChannels {
  readonly nodeId: NodeId;
}

/** The leader's job that pins the images which a release has left without a digest, or stores why it cannot. */
export class ImagePinner {
  readonly #parts: PinnerParts;
  readonly #writer: LeaderWriter;
  /** By spec revision, so that a changed service is tried at once. */
  readonly #retries = new WeakMap<ServiceRow['current'], { waitMs: number; dueMs: number }>();
  /** The registries that have kept this pass waiting in vain. */
  readonly #silent = new Set<string>();
  /** By the suffix of the spec's image. */
  readonly #answers = new WeakMap<
    ServiceSpec,
    Map<string, { found: RegistryImage; atMs: number }>
  >();

  constructor(parts: PinnerParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'images');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { proposer, clock, subscribe } = this.#parts;
    using wakeup = wakeOn(subscribe, [Table.clusters, Table.stacks, Table.releaseParts]);
    while (!signal.aborted) {
      await this.#writer.write(cleanUp, signal);
      const open = proposer.view
        .services()
        .filter(
          ({ current }) =>
            this.#retries.get(current)?.dueMs !== Infinity &&
            isUnpinned(proposer.view, current.spec),
        );
      this.#silent.clear();
      for (const service of open) await this.#attempt(service, signal);
      await (open.length > 0 ? clock.sleep(pollMs, signal) : wakeup.wait(signal));
    }
  }

  async #attempt(service: ServiceRow, signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    const { waitMs = pollMs, dueMs = 0 } = this.#retries.get(service.current) ?? {};
    if (clock.nowMs() < dueMs) return;
    const asked = replicasOf(proposer.view, service).filter(({ containerId }) => containerId);
    if (asked.length === 0) return;
    const found = await orUndefined(this.#find(service.current.spec, asked, signal), signal);
    this.#retries.set(service.current, {
      waitMs: Math.min(2 * waitMs, retryMsMax),
      dueMs: found === 'local' ? Infinity : clock.nowMs() + waitMs,
    });
    if (found === undefined) return;
    await this.#writer.write((view) => {
      const containers = new Set(asked.map(({ containerId }) => containerId));
      const isWhole = replicasOf(view, service).every((one) => containers.has(one.containerId));
      const isEarly = !isWhole && found !== 'local' && found.digest !== '';
      return pinWrite(
        view,
        service,
        isEarly ? newImagePinSpec({ obstacle: 'a replica has not started' }) : found,
      );
    }, signal);
  }

  async #find(
    spec: ServiceSpec,
    tasks: readonly TaskRow[],
    signal: AbortSignal,
  ): ReturnType<typeof choosePin> {
    const { proposer, channelTo } = this.#parts;
    const options = { signal, deadlineMs: deadlines.imagePinMs };
    const origins = [];
    for (const { nodeId, containerId } of tasks) {
      const request = newReadOriginRequest({ image: imageOf(spec), containerId });
      origins.push(await imageOriginsClient(channelTo(nodeId)).readOrigin(request, options));
    }
    const nodes = proposer.view.nodes();
    return await choosePin(origins, nodes, (suffix) => this.#lookUp(spec, suffix, signal));
  }

  /** Asks through this manager's engine: where managers cannot reach the registry, `--pull` could never replace a pin. */
  async #lookUp(
    spec: ServiceSpec,
    suffix: string,
    signal: AbortSignal,
  ): Promise<RegistryImage | undefined> {
    const { proposer, channelTo, nodeId, clock } = this.#parts;
    const known = this.#answers.get(spec)?.get(suffix);
    if (known && clock.nowMs() < known.atMs + answerMs) return known.found;
    const slowAtMs = clock.nowMs() + silenceMs;
    const request = { ...fetchRequestOf(proposer.view, spec), image: imageOf(spec) + suffix };
    if (this.#silent.has(registryOf(request.image))) return undefined;
    const options = { signal, deadlineMs: deadlines.imagePinMs };
    const found = await orUndefined(
      imageOriginsClient(channelTo(nodeId)).lookUpImage(request, options),
      signal,
    );
    if (found === undefined && clock.nowMs() >= slowAtMs)
      this.#silent.add(registryOf(request.image));
    if (found)
      this.#answers.getOrInsert(spec, new Map()).set(suffix, { found, atMs: clock.nowMs() });
    return found;
  }
}

/** True if a release has left the image without a digest. A tag that was set through Docker's API may be meant to move. */
function isUnpinned(view: StoreView, spec: ServiceSpec): boolean {
  if (digestOf(pinnedImage(view, spec)) !== '') return false;
  const released = deployedStack(view, spec)
    ?.releases.history.filter(({ state }) => state !== ReleaseState.releaseRolledBack)
    .flatMap((release) => partsOf(view, release))
    .findLast((part) => isMember(part) && part.spec.service?.name === spec.name)?.spec.service;
  return released !== undefined && imageOf(released) === imageOf(spec);
}

/** The tasks on nodes that have the service's image. For a finished job or a stopped service, it is the last one that ran. */
function replicasOf(view: StoreView, { id, current }: ServiceRow): readonly TaskRow[] {
  const tasks = view
    .tasksOfService(id)
    .filter((task) => isPlaced(task) && imageOf(task.revision.spec) === imageOf(current.spec));
  if (tasks.some(isLive)) return tasks.filter(isLive);
  return tasks
    .filter(({ containerId }) => containerId)
    .toSorted((one, other) => one.createdAtMs - other.createdAtMs)
    .slice(-1);
}

function pinWrite(
  view: StoreView,
  { id: serviceId, current }: ServiceRow,
  spec: ImagePinSpec | 'local',
): Write | undefined {
  const id = pinKey(current.spec);
  const row = pinOf(view, current.spec);
  if (row?.spec.digest || view.service(serviceId)?.current.version !== current.version)
    return undefined;
  const facet = { ...homeOf.imagePinSpec, key: id };
  const reads = [
    readOf({ ...homeOf.serviceSpec, key: serviceId }, current.version),
    readOf(facet, row?.specVersion ?? 0),
  ];
  if (spec === 'local')
    return row && { reason: upkeepReason, reads, ops: [deleteOp(Table.imagePins, id)] };
  if (row?.spec.obstacle === spec.obstacle) return undefined;
  const op = row
    ? putOp(facet, { kind: 'imagePinSpec', value: spec })
    : createOp({ kind: 'imagePin', value: newImagePin({ id, spec }) });
  const detail = `${current.spec.name} to ${imageOf(current.spec)}@${spec.digest}`;
  return {
    reason: spec.digest ? reasonWith('image pinned', detail) : upkeepReason,
    reads,
    ops: [op],
  };
}

/** Deletes the pins to which no service can return. */
function cleanUp(view: StoreView): Write | undefined {
  const pins = view.rows(Table.imagePins);
  if (pins.length === 0) return undefined;
  const needed = new Set(neededSpecs(view).map((spec) => pinKey(spec)));
  const ops = pins
    .filter(({ id }) => !needed.has(id))
    .slice(0, deletionsMax)
    .map(({ id }) => deleteOp(Table.imagePins, id));
  return ops.length === 0 ? undefined : { reason: upkeepReason, reads: [], ops };
}
