import { type ErrorFields, ShoalError } from '../../../common/pure/errors.ts';

const advice =
  'nothing was changed; if there are other managers, demote this node there and promote it again to copy their log (if they have no quorum without it, run init with --force-new-cluster on one of them instead); otherwise restore a backup';

/** Creates the error for damaged Raft data on disk. Its message includes the recovery steps. */
export function corrupt(what: string, fields: ErrorFields): ShoalError {
  return new ShoalError('corrupt', `${what}: ${advice}`, { fields });
}

/** Creates the error for data in a newer format. @param what the subject, such as `the log`. */
export function tooNew(what: string, fields: ErrorFields): ShoalError {
  return new ShoalError(
    'dataRootTooNew',
    `${what} was written by a newer version: upgrade this node`,
    { fields },
  );
}

/** Creates the error for an intact log that lacks entries this member once acknowledged. */
export function outdatedLog(fields: ErrorFields): ShoalError {
  return new ShoalError(
    'corrupt',
    'the log of this member is older than what it has acknowledged, probably because its data root was restored from an old copy: ' +
      'it was set aside, and this node comes back as a new member by itself; if the other managers have no leader without it, run swarm init --force-new-cluster on one of them',
    { fields },
  );
}

/** Wraps a storage error after which the log must not be written again. */
export function storageFailed(cause: unknown): ShoalError {
  const detail = cause instanceof Error ? cause.message : String(cause);
  return new ShoalError('storageFailed', `the log cannot be written: ${detail}`, { cause });
}
