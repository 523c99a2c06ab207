import type { Risk } from '../http/risks.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** A reference is a risk's id or a kind. The changes return the ids, and throw `notFound` for a reference without a risk. */
export interface RiskApi {
  /** Includes the accepted risks. Without a leader, they come from this manager's own store. */
  list(context: RequestContext): Promise<readonly Risk[]>;
  accept(context: RequestContext, refs: readonly string[]): Promise<readonly string[]>;
  unaccept(context: RequestContext, refs: readonly string[]): Promise<readonly string[]>;
}
