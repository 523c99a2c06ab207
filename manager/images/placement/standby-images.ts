import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { FetchImageRequest } from '../../../proto/gen/images.ts';
import { imageFetchesClient } from '../../../proto/rpc/images.ts';
import { LeaderWriter, type Write } from '../../leader/leader-writer.ts';
import { fetchRequestOf } from '../rules/image-fetch.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { isJobSpec } from '../../store/job.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { followersOf } from '../../standby/placement/standby-node.ts';
import { putHome, readVolume } from '../../volumes/rules/changes.ts';
import { isReporting } from '../../volumes/rules/copies.ts';
import { placedTasks } from '../../volumes/rules/groups/groups.ts';
import { standbyGroups, standbyNode } from '../../standby/rules/pairs.ts';
import { whilePairsExist, type PairJobParts } from '../../standby/jobs/care-job.ts';
import { deadlines } from '../../deadlines.ts';

/** The pause before the next call. Disk care spares every service's images, but `docker image prune` does not. */
const againMs = { fetched: 900_000, refused: 60_000, unanswered: 10_000 };

interface ImageJobParts extends PairJobParts {
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
}

interface Need {
  readonly key: string;
  readonly nodeId: NodeId;
  readonly service: string;
  readonly request: FetchImageRequest;
  /** A failover would start this image. */
  readonly isVital: boolean;
}

interface Outcome {
  readonly dueMs: number;
  /** Empty if the node has the image, and undefined if it has not answered. */
  readonly error: string | undefined;
}

/** The leader's job that keeps on each standby's node the images that a failover needs. It stores why one is missing. */
export async function keepStandbyImages(
  parts: ImageJobParts,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  const { proposer, clock } = parts;
  const writer = new LeaderWriter(parts, term, 'standbys');
  const outcomes = new Map<string, Outcome>();
  /** Each node fetches one image at a time. */
  const busy = new Set<NodeId>();
  await using group = new TaskGroup(signal);
  await whilePairsExist(parts, group.signal, async () => {
    const { view } = proposer;
    const groups = standbyGroups(view).map((pairs) => ({ pairs, needs: needsOf(view, pairs) }));
    const all = new Map(groups.flatMap(({ needs }) => needs).map((need) => [need.key, need]));
    for (const key of outcomes.keys()) if (!all.has(key)) outcomes.delete(key);
    for (const [key, need] of all) {
      const isDue = (outcomes.get(key)?.dueMs ?? 0) <= clock.nowMs();
      if (!isDue || busy.has(need.nodeId) || !isReporting(view.node(need.nodeId))) continue;
      busy.add(need.nodeId);
      group.spawn('standby image', async (inner) => {
        outcomes.set(key, await fetchImage(parts, need, inner));
        busy.delete(need.nodeId);
      });
    }
    const writes = groups.flatMap(({ pairs, needs }) =>
      noteErrors(
        view,
        pairs,
        needs.filter(({ isVital }) => isVital).map(({ key }) => outcomes.get(key)?.error),
      ),
    );
    for (const write of writes) await writer.submit(write, group.signal);
  });
}

/** While an update is paused, a replacement runs the image of the task that it replaces. */
function needsOf(view: StoreView, pairs: readonly VolumeRow[]): readonly Need[] {
  const nodeId = pairs[0] && standbyNode(view, pairs[0])?.id;
  if (nodeId === undefined) return [];
  return followersOf(view, pairs).flatMap((service) => {
    const running = placedTasks(view, service).map(({ revision }) => revision);
    return [...new Set([service.current, ...running])].map((revision) => {
      const { spec, version } = revision;
      const isVital = !isJobSpec(spec) && (running.length === 0 || running.includes(revision));
      const request = fetchRequestOf(view, spec);
      return {
        key: `${nodeId} ${service.id} ${version}`,
        nodeId,
        service: spec.name,
        request,
        isVital,
      };
    });
  });
}

async function fetchImage(
  { channelTo, clock }: ImageJobParts,
  { nodeId, service, request }: Need,
  signal: AbortSignal,
): Promise<Outcome> {
  try {
    await imageFetchesClient(channelTo(nodeId)).fetchImage(request, {
      signal,
      deadlineMs: deadlines.imageFetchMs,
    });
    return { dueMs: clock.nowMs() + againMs.fetched, error: '' };
  } catch (cause) {
    if (signal.aborted || !isShoalError(cause)) throw cause;
    if (!['notFound', 'engineRefused', 'invalidArgument', 'diskFull'].includes(cause.code))
      return { dueMs: clock.nowMs() + againMs.unanswered, error: undefined };
    const error = `the image of service ${service}: ${cause.message}`.slice(
      0,
      limits.taskTextLength,
    );
    return { dueMs: clock.nowMs() + againMs.refused, error };
  }
}

function noteErrors(
  view: StoreView,
  pairs: readonly VolumeRow[],
  errors: readonly (string | undefined)[],
): readonly Write[] {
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
