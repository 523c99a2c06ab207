import { isLocalId } from '../../../common/pure/backups/kept-id.ts';
import { looksLikeMoment } from '../../../common/pure/time/moment.ts';
import { usageError } from '../context.ts';

/** Checks `--at`. A release's bare number must not pass for the start of a snapshot's id. */
export function checkedAt(at: string | undefined): string | undefined {
  if (at === undefined || isLocalId(at) || /^(?:latest|[\da-f]{6,64})$/i.test(at)) return at;
  if (looksLikeMoment(at))
    throw usageError(
      '--at takes no time here: give an id from "shoal volume snapshots", or start a copy of that moment with "shoal deploy NAME --data-from STACK --at TIME"',
    );
  throw usageError(
    '--at takes an id from "shoal volume snapshots", latest, before-N for the checkpoint of release N in "shoal stack history", or the id of replaced content from "shoal volume inspect"',
  );
}
