import type { RequestContext } from '../../common/ports/api-call.ts';
import type { ReleaseStart } from '../http/stacks.ts';
import type { ServiceImage, UpdateRequest } from '../http/updates.ts';
import type { ReleaseCaller } from './stack-api.ts';

/** Image updates. The routes `/shoal/stacks/:name/outdated` and `/shoal/stacks/:name/update` describe each method. */
export interface UpdateApi {
  list(context: RequestContext, stack: string): Promise<readonly ServiceImage[]>;
  check(caller: ReleaseCaller, stack: string): Promise<readonly ServiceImage[]>;
  update(caller: ReleaseCaller, stack: string, request: UpdateRequest): Promise<ReleaseStart>;
}
