import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { defaultListenAddress } from '../../../common/pure/node-address.ts';
import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import type { Call, Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { availabilityNames } from '../shapes/enum-names.ts';

/** How long a manager may take to make a backup; less than `clientAnswerMs`. */
const backupMs = 50_000;

/** `/shoal/backup` and `/shoal/restore`. Both carry the backup unencrypted: only the `shoal` command has the passphrase or the keys. */
export function backupRoutes(parts: ApiParts): readonly Route[] {
  return [
    // Not GET: a socket proxy that allows only reads must not hand out secrets and the CA's key.
    {
      method: 'POST',
      role: 'admin',
      path: '/shoal/backup',
      deadlineMs: backupMs,
      handle: async ({ context }) => ({
        status: 200,
        headers: new Map([['content-type', 'application/octet-stream']]),
        body: await parts.control.cluster().backup(context),
      }),
    },
    {
      method: 'POST',
      role: 'admin',
      path: '/shoal/restore',
      deadlineMs: undefined,
      handle: (call) => restore(parts, call),
    },
  ];
}

async function restore({ control }: ApiParts, { request, context }: Call): Promise<Response> {
  const backup = await awaitSignal(request.body(limits.backupBytes), context.signal);
  if (backup === undefined)
    throw new ShoalError('limitExceeded', `the backup is larger than ${limits.backupBytes} bytes`);
  const { query } = request;
  const { nodeId, takenAtMs, isAutolocked } = await control.restore(context, {
    backup,
    listenAddress: query.get('listenAddr') ?? defaultListenAddress,
    advertiseAddress: query.get('advertiseAddr') ?? '',
    dataPathAddress: query.get('dataPathAddr') ?? '',
    availability: new JsonFields({ Availability: query.get('availability') }).choiceInAnyCase(
      'Availability',
      'Availability',
      availabilityNames,
      NodeAvailability.active,
    ),
  });
  return jsonReply(200, {
    NodeID: nodeId,
    TakenAt: formatRfc3339(takenAtMs),
    AutoLock: isAutolocked,
  });
}
