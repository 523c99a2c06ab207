import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';
import { newDropImageRequest, newListImagesRequest } from '../../../proto/gen/images.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { nodeImagesClient } from '../../../proto/rpc/images.ts';
import { catchUp, type Subscribe, wakeOn } from '../../leader/jobs.ts';
import type { ProposerPort } from '../../proposer/port.ts';
import { isReporting } from '../../store/node-status.ts';
import { imageUsers } from './rules/image-users.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { planArchives, type NodeInventory } from './archive-plan.ts';
import { MissedDrops } from './missed-drops.ts';
import { holdersOf } from './pushed-image.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** The time between passes: while archives are being written, otherwise, and in a cluster without pushed images. */
const busyMs = 3000;
const settledMs = 30_000;
const unusedMs = 600_000;
/** The shortest time between two looks at the store. */
const pauseMs = 500;
const callMs = 15_000;
const parallelCalls = 32;

const watched = [Table.services, Table.releaseParts, Table.pushedImages, Table.nodes];

interface ArchiveJobParts extends NodeChannels {
  readonly proposer: Pick<ProposerPort, 'view' | 'barrier'>;
  readonly subscribe: Subscribe;
  readonly clock: Clock;
  readonly log: Log;
}

/** The leader's job that keeps needed images archived, and removes leftover copies. It stores nothing: each pass starts from what the nodes have. */
export async function keepImagesArchived(
  parts: ArchiveJobParts,
  signal: AbortSignal,
): Promise<void> {
  const { proposer, clock } = parts;
  using wakeup = wakeOn(parts.subscribe, watched);
  const missed = new MissedDrops();
  let planned = '';
  let dueMs = 0;
  /** The nodes of the last pass, if it knew no pushed image. A join then concerns only the new node. */
  let asked = new Set<NodeId>();
  while (!signal.aborted) {
    if (keepersOf(proposer.view).length === 0) {
      await wakeup.wait(signal);
      continue;
    }
    const inputs = inputsOf(proposer.view);
    if (inputs !== planned || clock.nowMs() >= dueMs) {
      const keepers = keepersOf(proposer.view);
      const isUnused = proposer.view.rows(Table.pushedImages).length === 0;
      if (!isUnused || clock.nowMs() >= dueMs) asked.clear();
      const nodes = keepers.filter(({ id }) => !asked.has(id));
      const isBusy = await runPass(parts, nodes, missed, signal);
      asked = new Set(isUnused && !isBusy ? keepers.map(({ id }) => id) : []);
      const idleMs = proposer.view.rows(Table.pushedImages).length > 0 ? settledMs : unusedMs;
      [planned, dueMs] = [inputs, clock.nowMs() + (isBusy ? busyMs : idleMs)];
    }
    await clock.sleep(pauseMs, signal);
    const durationMs = Math.max(0, dueMs - clock.nowMs());
    await wakeup.waitUpTo({ clock, durationMs, signal });
  }
}

function keepersOf(view: StoreView): readonly NodeRow[] {
  return view.nodes().filter(isReporting);
}

/** A text that changes when a pass is due at once. */
function inputsOf(view: StoreView): string {
  const needed = view.rows(Table.pushedImages).length > 0 ? [...imageUsers(view).keys()] : [];
  // An image can be archived only once a node has it, which after a restore is later than the need.
  const held = needed.filter((image) => holdersOf(view, digestOf(image)).some(({ down }) => !down));
  return [...needed, ...held, ...keepersOf(view).map(({ id }) => id)].join(' ');
}

/** Returns true if a node has an archive still to write, or is still connecting. */
async function runPass(
  parts: ArchiveJobParts,
  nodes: readonly NodeRow[],
  missed: MissedDrops,
  signal: AbortSignal,
): Promise<boolean> {
  const { proposer, channelTo } = parts;
  const options = { signal, deadlineMs: callMs };
  const inventories: NodeInventory[] = [];
  const isComplete = await callEach(parts, nodes, signal, async (node) => {
    const client = nodeImagesClient(channelTo(node.id));
    inventories.push({ ...(await client.listImages(newListImagesRequest(), options)), node });
  });
  // A former leader must not have archives removed.
  await catchUp(parts, signal);
  const requests = planArchives(proposer.view, inventories);
  await callEach(parts, [...requests], signal, async ([nodeId, request]) => {
    await nodeImagesClient(channelTo(nodeId)).keepImages(request, options);
  });
  missed.note(proposer.view);
  await callEach(parts, inventories, signal, async (inventory) => {
    const client = nodeImagesClient(channelTo(inventory.node.id));
    for (const imageId of missed.due(proposer.view, inventory, parts.clock.nowMs()))
      await client.dropImage(newDropImageRequest({ imageId }), options);
  });
  if (!isComplete && proposer.view.rows(Table.pushedImages).length > 0) return true;
  return inventories.some(({ node, archived, failed }) =>
    (requests.get(node.id)?.archives ?? [])
      .map(({ image }) => digestOf(image))
      .some((imageId) => !archived.includes(imageId) && !failed.includes(imageId)),
  );
}

/** A node whose call fails is left out until the next pass. Returns false if one was unavailable. */
async function callEach<Item>(
  { log }: ArchiveJobParts,
  items: readonly Item[],
  signal: AbortSignal,
  call: (item: Item) => Promise<void>,
): Promise<boolean> {
  let isComplete = true;
  const waiting = items.values();
  const work = async (): Promise<void> => {
    for (const item of waiting) {
      try {
        await call(item);
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        if (error.code === 'unavailable') isComplete = false;
        log.at('debug', 'cannot ask a node about its images', { error });
      }
    }
  };
  await Promise.all(Array.from({ length: parallelCalls }, work));
  return isComplete;
}
