import type {
  OutcomeLine,
  RepairRequest,
  RepairResult,
  VerifyResult,
} from '../http/backup-checks.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/**
 * The checks of backups that users ask for. Each method validates the request, and works while its lines are read.
 * `reading` aborts when the client is gone, which may be long after the request's deadline.
 */
export interface BackupCheckApi {
  verify(
    context: RequestContext,
    snapshot: { readonly name: string; readonly ref: string },
    reading: AbortSignal,
  ): Promise<AsyncIterable<OutcomeLine<VerifyResult>>>;
  repair(
    context: RequestContext,
    request: RepairRequest,
    reading: AbortSignal,
  ): Promise<AsyncIterable<OutcomeLine<RepairResult>>>;
}
