import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { newCopyRecord, type VolumeHome } from '../../../proto/gen/objects.ts';
import { newRemoveVolumeRequest, type RemoveVolumeRequest } from '../../../proto/gen/volumes.ts';
import type { ClusterVolume, CopyRemoval, ListedCopy } from '../../../proto/http/volumes.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import { describeVolume } from '../rules/policy.ts';
import { answeredCopy, type Survey } from './survey.ts';
import { deadlines } from '../../deadlines.ts';
import { runStep } from '../../leader/node-step.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

export interface RemoverParts extends Pick<ControlParts, 'channelTo' | 'proposer'> {
  readonly ca: Pick<ControlParts['ca'], 'clock'>;
}

/** Runs a call that deletes files. It is not repeated, because a task may have used the copy since the caller's checks. */
export function removalStep<Result>(
  { ca: { clock }, proposer }: RemoverParts,
  nodeId: string,
  signal: AbortSignal,
  call: (options: Readonly<{ signal: AbortSignal; deadlineMs: number }>) => Promise<Result>,
): Promise<Result> {
  const step = { nodes: [{ nodeId }], repeat: 'never', isBlocking: () => true, signal } as const;
  return runStep({ proposer, clock }, step, (inner) =>
    call({ signal: inner, deadlineMs: deadlines.volumeRemoveMs }),
  );
}

/** The copies that are volumes of an engine. */
export function listedCopies({ Name, Copies }: ClusterVolume): readonly ListedCopy[] {
  return Copies.filter(({ Kept }) => Kept === undefined).map((copy) => ({ ...copy, Volume: Name }));
}

/** True for a copy that a move left behind, and that holds no data of its own. */
export function isLeftover({ State }: Pick<ListedCopy, 'State'>): boolean {
  return State === 'stale' || State === 'partial';
}

/**
 * Removes copies that the user named. A node refuses if the copy's record has changed since the
 * survey, because the copy may have become the home. The engine's volume of a pair is only checked.
 *
 * @throws ShoalError `failedPrecondition`, `unavailable`
 */
export async function removeNamed(
  parts: ControlParts,
  survey: Survey,
  copies: readonly ListedCopy[],
  signal: AbortSignal,
): Promise<void> {
  for (const copy of copies) {
    const onlyRecord = answeredCopy(survey, copy.NodeID)?.record ?? newCopyRecord();
    const pairId = copy.State === 'home' ? (survey.row?.home.standby?.pairId ?? '') : '';
    const error = await removeOn(parts, copy, { onlyRecord, pairId }, signal);
    if (error === undefined) continue;
    throw new ShoalError(
      error.code === 'failedPrecondition' ? error.code : 'unavailable',
      `cannot remove ${describeVolume(copy.Volume)} on node ${copy.Node}: ${reasonOf(error)}`,
      { cause: error },
    );
  }
}

/** Removes stale and partial copies, and replaced contents. Each node checks again that its copy is one, and of at most the generation of `home`. */
export async function removeLeftovers(
  parts: RemoverParts,
  {
    home: { lineage, generation },
    copies,
  }: {
    readonly home: Pick<VolumeHome, 'lineage' | 'generation'>;
    readonly copies: readonly ListedCopy[];
  },
  signal: AbortSignal,
): Promise<Omit<CopyRemoval, 'Kept'>> {
  const onlyStale = newCopyRecord({ lineage, generation });
  const outcomes = await Promise.all(
    copies.map(async (copy) => {
      const error = await removeOn(parts, copy, { onlyStale }, signal);
      return { ...copy, Reason: error && reasonOf(error) };
    }),
  );
  return {
    Removed: outcomes.filter(({ Reason }) => Reason === undefined),
    Failed: outcomes.filter(({ Reason }) => Reason !== undefined),
  };
}

async function removeOn(
  parts: RemoverParts,
  { Volume: name, NodeID, State, Kept, Replaced = [] }: ListedCopy,
  condition: Partial<RemoveVolumeRequest>,
  signal: AbortSignal,
): Promise<ShoalError | undefined> {
  try {
    const client = nodeVolumesClient(parts.channelTo(NodeID));
    const onlyStale = condition.onlyStale !== undefined;
    await removalStep(parts, NodeID, signal, async (options) => {
      if (Kept !== undefined)
        await client.removeKept({ name, copyId: Kept.ID, onlyStale }, options);
      else if (State === 'replaced')
        await client.removeReplaced({ name, ids: Replaced.map(({ ID }) => ID) }, options);
      else await client.removeVolume(newRemoveVolumeRequest({ name, ...condition }), options);
    });
    return undefined;
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    return error;
  }
}

function reasonOf({ code, message }: ShoalError): string {
  if (code !== 'timeout') return message;
  return 'the node has not finished in time and may still be removing the copy: try again later';
}
