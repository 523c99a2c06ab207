// The source of a copied database whose log is replayed.
import { isShoalError } from '../../../common/pure/errors.ts';
import { newKeptData, type KeptData } from '../../../proto/gen/objects.ts';
import { jobPartsOf } from '../../backups/repository/node-jobs.ts';
import { findMoment } from '../../backups/volume-restore/restore-moment.ts';
import { keptNode } from '../../backups/volumes/kept-data.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { refuseAbandoned } from '../../backups/rules/abandoned-log.ts';
import { restoredText } from '../../backups/rules/log-reports.ts';

/** What a volume is copied from. Without an id, that is its current data. */
export interface CopySource extends KeptData {
  /** Names the kept data in the plan. */
  readonly text?: string;
  readonly isDump?: boolean;
  /** The image that ran on the data, which only a base records. */
  readonly image?: string | undefined;
  /** It counts only if the copy has the volume. */
  readonly refusal?: string;
}

/** @param query has the time, or else 0, and `source` then has the base */
export async function replayedSource(
  parts: ControlParts,
  source: KeptData,
  query: { readonly atMs: number; readonly command: string },
  signal: AbortSignal,
): Promise<CopySource> {
  const { name, nodeId, snapshot } = source;
  const wanted = { ...query, name, snapshot, node: keptNode(parts.proposer.view, source) };
  try {
    const { base, replay } = await findMoment(jobPartsOf(parts), wanted, signal);
    refuseAbandoned(parts.proposer.view, wanted, { base, replay });
    const text = restoredText(base.id, replay);
    return {
      ...newKeptData({ name, nodeId, snapshot: base.id, replay }),
      text,
      image: replay.image,
    };
  } catch (error) {
    if (!isShoalError(error, 'failedPrecondition')) throw error;
    return { ...source, refusal: error.message };
  }
}
