import { ShoalError } from '../../../common/pure/errors.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { requireRole } from '../access/require-role.ts';
import { readJsonBody } from '../body.ts';
import type { Route, RouteHandler } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `POST /shoal/volumes/move` begins or cancels a move. `GET /shoal/volumes/inspect` shows its progress. */
export function volumeMoveRoutes({ control }: ApiParts): readonly Route[] {
  const handle: RouteHandler = async (call) => {
    const fields = new JsonFields(await readJsonBody(call));
    const [name, nodeRef] = [fields.text('Name'), fields.text('Node')];
    const [overwrite, isDryRun] = [fields.flag('Overwrite'), fields.flag('DryRun')];
    if (name === '') throw new ShoalError('invalidArgument', 'Name must name a volume');
    const { volumeMoves } = control.cluster();
    if (fields.flag('Cancel')) {
      if (nodeRef !== '' || overwrite || isDryRun)
        throw new ShoalError('invalidArgument', 'Cancel goes only with Name');
      return jsonReply(200, await volumeMoves.cancel(call.context, name));
    }
    if (nodeRef === '') throw new ShoalError('invalidArgument', 'Node must name the destination');
    if (overwrite) requireRole(call.caller, 'admin', 'a move that overwrites a copy');
    const order = { name, nodeRef, overwrite, isDryRun };
    return jsonReply(200, await volumeMoves.begin(call.context, order));
  };
  const deadlineMs = apiRequestMs;
  return [{ method: 'POST', path: '/shoal/volumes/move', role: 'operator', deadlineMs, handle }];
}
