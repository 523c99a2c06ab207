import type { VolumeBackupApi } from '../../../proto/ports/volume-backup-api.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { RestoreRequest, SetRepositoryRequest } from '../../../proto/http/volume-backups.ts';
import type { UndoRequest } from '../../../proto/http/volume-restores.ts';
import type { Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { streamReply } from '../reply.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';
import { flagOf, volumeNameOf } from './volumes.ts';

/** Leaves time for the job of a node, which has its own limit and a better message. */
const slow = { deadlineMs: limits.backupQueryMs + 10_000 };

/** The backups under `/shoal/volumes`. No route returns a stored password. */
export function volumeBackupRoutes({ control }: ApiParts): readonly Route[] {
  const api = (): VolumeBackupApi => control.cluster().volumeBackups;
  const route: typeof shoalRoute = (key, answer) => shoalRoute(key, answer, slow);
  const dump = async (call: ShoalCall<'POST /shoal/volumes/dump'>): Promise<Response> => {
    const snapshot = { name: volumeNameOf(call), ref: call.query.get('snapshot') ?? '' };
    const output = await api().dump(call.context, snapshot, call.request.signal);
    return streamReply(output, 'application/octet-stream');
  };
  const files = (
    call: ShoalCall<'POST /shoal/volumes/files'>,
  ): ReturnType<VolumeBackupApi['files']> => {
    const ref = call.query.get('snapshot') ?? '';
    const path = call.query.get('path') ?? '';
    const isRecursive = flagOf(call.query, 'recursive');
    return api().files(call.context, { name: volumeNameOf(call), ref, path, isRecursive });
  };
  return [
    shoalRoute('POST /shoal/volumes/files', files, { deadlineMs: Infinity }),
    route('GET /shoal/volumes/repository', ({ context }) => api().repository(context)),
    route('POST /shoal/volumes/repository', async ({ context, body }) =>
      api().setRepository(context, readRepository(await body())),
    ),
    route('GET /shoal/backup/cluster', ({ context }) => api().clusterStatus(context)),
    route('POST /shoal/backup/cluster', ({ context, query }) =>
      api().requestCluster(context, flagOf(query, 'quick') ?? false),
    ),
    route('GET /shoal/volumes/backup', (call) => api().status(call.context, volumeNameOf(call))),
    route('POST /shoal/volumes/backup', (call) => api().request(call.context, volumeNameOf(call))),
    route('POST /shoal/volumes/backup/cancel', (call) =>
      control.cluster().volumes.cancel(call.context, volumeNameOf(call), 'backup'),
    ),
    route('GET /shoal/volumes/snapshots', (call) =>
      api().snapshots(call.context, volumeNameOf(call)),
    ),
    shoalRoute(
      'POST /shoal/volumes/restore',
      async ({ context, body }) => api().restore(context, readRestore(await body())),
      { deadlineMs: Infinity },
    ),
    route('GET /shoal/volumes/log', (call) => api().ranges(call.context, volumeNameOf(call))),
    route('POST /shoal/volumes/restore/undo', async ({ context, body }) =>
      control.cluster().volumes.undoRestore(context, readUndo(await body())),
    ),
    route('POST /shoal/volumes/restore/cancel', (call) =>
      control.cluster().volumes.cancel(call.context, volumeNameOf(call), 'restore'),
    ),
    rawShoalRoute('POST /shoal/volumes/dump', dump, slow),
  ];
}

function readRepository(fields: JsonFields<keyof SetRepositoryRequest>): SetRepositoryRequest {
  const optional = (name: keyof SetRepositoryRequest): string | undefined =>
    fields.has(name) ? fields.text(name) : undefined;
  return {
    Location: optional('Location'),
    Password: optional('Password'),
    TakeOver: fields.flag('TakeOver'),
    ReplacePassword: fields.flag('ReplacePassword'),
    ReadData: fields.has('ReadData') ? fields.flag('ReadData') : undefined,
    Environment: fields.has('Environment')
      ? Object.fromEntries(fields.textMap('Environment'))
      : undefined,
    ClusterSchedule: optional('ClusterSchedule'),
    Schedule: optional('Schedule'),
    Keep: optional('Keep'),
  };
}

function readRestore(fields: JsonFields<keyof RestoreRequest>): RestoreRequest {
  return {
    Name: fields.text('Name'),
    Snapshot: fields.text('Snapshot'),
    To: fields.text('To'),
    At: fields.text('At'),
    Alone: fields.flag('Alone'),
    Stack: fields.text('Stack'),
    DryRun: fields.flag('DryRun'),
  };
}

function readUndo(fields: JsonFields<keyof UndoRequest>): UndoRequest {
  return {
    Name: fields.text('Name'),
    ID: fields.text('ID'),
    Alone: fields.flag('Alone'),
    DryRun: fields.flag('DryRun'),
  };
}
