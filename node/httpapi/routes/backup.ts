import type { LocationRequest } from '../../../proto/ports/node-control.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { defaultListenAddress } from '../../../common/pure/net/node-address.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import type { ClusterRestoreRequest } from '../../../proto/http/cluster-restore.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { ResponseOf } from '../../../proto/http/shoal-routes.ts';
import type { Call, Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';
import { deadlines } from '../../deadlines.ts';
import { availability } from './swarm.ts';

/** `/shoal/backup` and `/shoal/restore`. Both carry the backup unencrypted: only the `shoal` command has the passphrase or the keys. */
export function backupRoutes(parts: ApiParts): readonly Route[] {
  const backup = async ({ context }: Call): Promise<Response> => ({
    status: 200,
    headers: new Map([['content-type', 'application/octet-stream']]),
    body: await parts.control.cluster().backup(context),
  });
  return [
    rawShoalRoute('POST /shoal/backup', backup, { deadlineMs: deadlines.backupMs }),
    shoalRoute('POST /shoal/restore', (call) => restore(parts, call), { deadlineMs: undefined }),
    ...locationRoutes(parts),
  ];
}

/** The restore from a backup location. restic has its own time limits. */
function locationRoutes({ control }: ApiParts): readonly Route[] {
  const slowRoute: typeof shoalRoute = (key, answer) =>
    shoalRoute(key, answer, { deadlineMs: undefined });
  return [
    slowRoute('POST /shoal/restore/plan', async ({ context, body }) =>
      control.planRestore(context, readLocation(await body())),
    ),
    slowRoute('POST /shoal/restore/start', async ({ context, body }) => {
      const restored = await control.restoreFrom(context, readLocation(await body()));
      return { NodeID: restored.nodeId, AutoLock: restored.isAutolocked };
    }),
    shoalRoute('POST /shoal/restore/resume', async ({ context, body }) => {
      const fields = await body();
      return await control.cluster().clusterRestore.resume(context, {
        Location: fields.text('Location'),
        Snapshot: snapshotRef(fields.text('Snapshot')),
        Rehearse: fields.flag('Rehearse'),
        Nodes: checkedNodes(fields.optionalCount('Nodes')),
      });
    }),
    shoalRoute('GET /shoal/restore', ({ context }) =>
      control.cluster().clusterRestore.progress(context),
    ),
  ];
}

function readLocation(fields: JsonFields<keyof ClusterRestoreRequest>): LocationRequest {
  return {
    location: fields.text('Location'),
    password: fields.text('Password'),
    environment: Object.fromEntries(fields.textMap('Environment')),
    snapshot: snapshotRef(fields.text('Snapshot')),
    nodes: checkedNodes(fields.optionalCount('Nodes')) ?? 1,
    rehearse: fields.flag('Rehearse'),
    listenAddress: fields.text('ListenAddr') || defaultListenAddress,
    advertiseAddress: fields.text('AdvertiseAddr'),
    dataPathAddress: fields.text('DataPathAddr'),
    availability: availability(fields),
  };
}

function snapshotRef(given: string): string {
  return given === 'latest' ? '' : given.toLowerCase();
}

function checkedNodes(count: number | undefined): number | undefined {
  if (count === undefined || (count >= 1 && count <= 9999)) return count;
  throw new ShoalError('invalidArgument', 'Nodes must be a number from 1 to 9999');
}

async function restore(
  { control }: ApiParts,
  { request, query, context }: ShoalCall<'POST /shoal/restore'>,
): Promise<ResponseOf<'POST /shoal/restore'>> {
  const backup = await awaitSignal(request.body(limits.backupBytes), context.signal);
  if (backup === undefined)
    throw new ShoalError('limitExceeded', `the backup is larger than ${limits.backupBytes} bytes`);
  const { nodeId, takenAtMs, isAutolocked } = await control.restore(context, {
    backup,
    listenAddress: query.get('listenAddr') ?? defaultListenAddress,
    advertiseAddress: query.get('advertiseAddr') ?? '',
    dataPathAddress: query.get('dataPathAddr') ?? '',
    availability: availability(new JsonFields({ Availability: query.get('availability') })),
  });
  return { NodeID: nodeId, TakenAt: formatRfc3339(takenAtMs), AutoLock: isAutolocked };
}
