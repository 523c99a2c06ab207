// What a plan says about the upgrade of a PostgreSQL.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import {
  newOfflineService,
  newPostgresUpgrade,
  newRestoreVolumeJob,
  newUpgradeFacts,
  type PostgresUpgrade,
  type UpgradeFacts,
} from '../../../proto/gen/backups.ts';
import { newAssignment } from '../../../proto/gen/dispatcher.ts';
import type { DatabaseUpgrade } from '../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { withClusterLogin } from '../../agents/dispatcher/task-login.ts';
import { NodeJobs, type NodeJobParts } from '../../backups/repository/node-jobs.ts';
import { deadlines } from '../../deadlines.ts';
import { pinnedImage } from '../../images/rules/image-pin.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { DatabaseData } from '../data/rules/database-changes.ts';
import { majorOf, whyMisplaced } from './rules/upgrades.ts';

/** A slow server's rate, for a first estimate. docs/development/benchmarks.md has a measured one. */
const bytesPerMinute = 1_000_000_000;

export function upgradeRequest(
  { from, to, formerTarget, target, directory }: DatabaseUpgrade,
  services: Partial<Pick<PostgresUpgrade, 'former' | 'next'>>,
): PostgresUpgrade {
  const majors = { fromMajor: majorOf(from), toMajor: majorOf(to) };
  return newPostgresUpgrade({ ...services, ...majors, formerTarget, target, directory });
}

/** Has the volume's node try the new image. What it cannot tell in time is left to the release, which then fails without a change. */
export async function planUpgrade(
  parts: NodeJobParts,
  name: string,
  { upgrade, data }: { readonly upgrade: DatabaseUpgrade; readonly data: DatabaseData },
  signal: AbortSignal,
): Promise<{ readonly text: string; readonly refusal: string | undefined }> {
  const misplaced = whyMisplaced(upgrade);
  if (misplaced) return { text: '', refusal: misplaced };
  const { from, to } = upgrade;
  const facts = await orUndefined(askNode(parts, upgrade, data, signal), signal);
  const { obstacle, losses, neededBytes, freeBytes } = facts ?? newUpgradeFacts();
  const minutes = Math.ceil(neededBytes / bytesPerMinute);
  const time = minutes > 0 ? `, for up to about ${minutes} min` : '';
  const room = neededBytes > 0 ? humanBytes(neededBytes) : "the volume's size";
  const sentences = [
    majorOf(from) === majorOf(to)
      ? `${name} changes from ${from} to ${to}, which sorts text differently, so its indexes are rebuilt.`
      : `${name} is upgraded from ${from} to ${to}.`,
    `Its clients are down meanwhile${time}, and it needs ${room} of free disk space.`,
    ...(losses.length > 0 ? [`It loses ${shortList(losses)}.`] : []),
  ];
  const lack =
    freeBytes < neededBytes &&
    `it needs ${room} of free disk space, and its node has ${humanBytes(freeBytes)}`;
  const cause = lack || obstacle;
  return {
    text: sentences.join(' '),
    refusal: cause ? `cannot upgrade to ${to}: ${cause}` : undefined,
  };
}

async function askNode(
  parts: NodeJobParts,
  upgrade: DatabaseUpgrade,
  { spec, mount }: DatabaseData,
  signal: AbortSignal,
): Promise<UpgradeFacts | undefined> {
  const { view } = parts.proposer;
  const row = volumeRow(view, mount.volume);
  if (row === undefined) return undefined;
  const taskId = `plan-${Math.floor(parts.clock.wallMs())}`;
  const assignment = newAssignment({ taskId, spec: withClusterLogin(view, bareTask(parts, spec)) });
  const request = upgradeRequest(upgrade, { next: newOfflineService({ assignment }) });
  const job = newRestoreVolumeJob({ name: row.id });
  const limit = { clock: parts.clock, durationMs: deadlines.plannedPullMs, signal };
  return await withDeadline(limit, (inner) =>
    new NodeJobs(parts, row.home).client.upgrade('checkUpgrade', job, request, inner),
  );
}

/** The files that the service's command may name are not on the node yet. */
function bareTask({ proposer }: NodeJobParts, spec: ServiceSpec): ReturnType<typeof newTaskSpec> {
  const { pushedImage = false, registryAuth = '' } = spec.task?.container ?? {};
  const image = pinnedImage(proposer.view, spec);
  return newTaskSpec({ container: newContainerSpec({ image, pushedImage, registryAuth }) });
}
