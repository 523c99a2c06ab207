// The restore of one node's copy. A copy has no home that could hold an operation, so the request runs the steps itself.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { isLocalDevice } from '../../../common/pure/volumes/volume-options.ts';
import { errorOf } from '../../../common/run/failures.ts';
import {
  newRestoreVolumeJob,
  type BackupSnapshot,
  type RestoreVolumeJob,
} from '../../../proto/gen/backups.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { submitChange } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName, nodesNamed } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { lossOps } from '../../volumes/rules/losses.ts';
import { possibleUsers } from '../../volumes/rules/users.ts';
import { jobNodeOf, jobPartsOf, NodeJobs } from '../repository/node-jobs.ts';
import { backedUpRow, deviceOn } from '../rules/node-copies.ts';
import { withTasksStopped } from '../volumes/copy-stop.ts';
import { checkVolumeName, type RestorePlan, type RestoreTarget } from './restore-plan.ts';
import { versionGuard } from './version-guard.ts';

/** Like `planRestore`. Without `to`, the snapshot goes to the node in the copy's name. */
export function planCopyRestore(view: StoreView, { name, to }: RestoreTarget): RestorePlan {
  const volume = volumeOfCopy(name);
  checkVolumeName(volume);
  const row = backedUpRow(view, name);
  const own = row ? homeNode(view, row) : nodesNamed(view, name.slice(volume.length + 1))[0];
  const node = to === '' ? own : findNode(view, to);
  const recover = `run "shoal volume recover ${shellQuote(name)} --to NODE --from backup"`;
  if (node === undefined)
    throw refused(
      `the cluster has no node ${name.slice(volume.length + 1)}: check the name, or, if that node was removed, ${recover}`,
    );
  if (!isReporting(node))
    throw refused(`the node for ${name} is not available: ${recover} with one that is`);
  const where = `volume ${volume} on ${nodeName(node)}`;
  const consequences = jobOn(view, volume, node).isDevice
    ? [`The tasks that mount ${where} stop while the files are written, unless the device has any.`]
    : [
        `The content of ${where} is replaced. The node keeps it until "shoal volume prune".`,
        'The tasks that mount it stop for a moment.',
      ];
  return { name, node, isInPlace: true, consequences };
}

/** Returns once the node has the snapshots' content in place. The last steps run at once, so that no task starts between them. */
export async function restoreCopies(
  parts: ControlParts,
  context: RequestContext,
  node: NodeRow,
  set: readonly { readonly name: string; readonly snapshot: BackupSnapshot }[],
): Promise<void> {
  const operationId = parts.newSetId();
  const jobs = set.map(({ name, snapshot }) => {
    const fields = jobOn(parts.proposer.view, volumeOfCopy(name), node);
    return { ...fields, name, operationId, snapshot: snapshot.id };
  });
  const step = (
    verb: 'stage' | 'checkSwap' | 'swap' | 'discard',
    job: RestoreVolumeJob,
    signal = context.signal,
  ): Promise<unknown> =>
    NodeJobs.ofVolume(jobPartsOf(parts), jobNodeOf(node), job.name).run(
      (client) => client.restore(verb, job, signal),
      signal,
    );
  const submit = (write: Write, signal: AbortSignal): Promise<unknown> =>
    errorOf(
      submitChange(parts, { ...context, signal }, () => ({ ...write, claims: [], result: 0 })),
    );
  const finish = (job: RestoreVolumeJob): Promise<unknown> =>
    withTasksStopped(
      jobPartsOf(parts),
      { kind: 'restore', name: job.name, nodeId: node.id, submit },
      (inner) => step(job.isDevice ? 'stage' : 'swap', job, inner),
      context.signal,
    );
  const plain = jobs.filter(({ isDevice }) => !isDevice);
  try {
    for (const job of plain) await step('stage', job);
    for (const job of jobs) await step('checkSwap', job);
    await Promise.all(jobs.map(finish));
  } catch (error) {
    // If this fails too, the node removes the files after a while.
    for (const job of plain) if (!context.signal.aborted) await errorOf(step('discard', job));
    throw error;
  }
  const atMs = nowMsOf(parts);
  await submitChange(parts, context, (view) => ({
    reason: reasonWith('volume restore', set.map(({ name }) => name).join(', ')),
    reads: [],
    claims: [],
    ops: set.flatMap(({ name, snapshot }) =>
      lossOps(view, { name, source: 'a backup', dataMs: snapshot.timeMs }, atMs),
    ),
    result: undefined,
  }));
}

/** A node that lacks the volume creates it as a task would. */
function jobOn(view: StoreView, name: string, node: NodeRow): RestoreVolumeJob {
  const mount = possibleUsers(view, name)
    .flatMap(({ current }) => current.spec.task?.container?.mounts ?? [])
    .find(({ source }) => source === name);
  const options = mount?.volumeDriverOptions ?? new Map<string, string>();
  const hasDevice = deviceOn(node, name) !== undefined;
  if (!hasDevice && options.get('device')?.includes('{{'))
    throw refused(`first create volume ${name} on ${nodeName(node)} with "docker volume create"`);
  const { lineage = '', generation = 0 } = copyOn(node, name)?.record ?? {};
  return newRestoreVolumeJob({
    name,
    lineage,
    generation,
    labels: mount?.volumeLabels ?? new Map(),
    options,
    ofCopy: true,
    guard: versionGuard(view, name),
    isDevice: hasDevice || isLocalDevice(Object.fromEntries(options)),
  });
}
