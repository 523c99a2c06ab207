import type { VolumeBackupApi } from '../../../common/ports/volume-backup-api.ts';
import type { ApiRole } from '../../../common/pure/api-roles.ts';
import { limits } from '../../../common/pure/limits.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import type { RestoreRequest, SetRepositoryRequest } from '../../../proto/http/volume-backups.ts';
import { readJsonBody } from '../body.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply, streamReply } from '../reply.ts';
import { volumeNameOf } from './volumes.ts';

/** Leaves time for the job of a node, which has its own limit and a better message. */
const deadlineMs = limits.backupQueryMs + 10_000;

/** The backups under `/shoal/volumes`. No route returns a stored password. */
export function volumeBackupRoutes({ control }: ApiParts): readonly Route[] {
  const route = (
    [method, path, role]: readonly [Route['method'], string, ApiRole],
    ask: (api: VolumeBackupApi, call: Call) => Promise<object>,
  ): Route => ({
    method,
    path: `/shoal/volumes/${path}`,
    role,
    deadlineMs,
    handle: async (call) => jsonReply(200, await ask(control.cluster().volumeBackups, call)),
  });
  return [
    route(['GET', 'repository', 'admin'], (api, call) => api.repository(call.context)),
    route(['POST', 'repository', 'admin'], async (api, call) =>
      api.setRepository(call.context, await readRepository(call)),
    ),
    route(['GET', 'backup', 'read-only'], (api, call) =>
      api.status(call.context, volumeNameOf(call)),
    ),
    route(['POST', 'backup', 'operator'], (api, call) =>
      api.request(call.context, volumeNameOf(call)),
    ),
    route(['GET', 'snapshots', 'read-only'], (api, call) =>
      api.snapshots(call.context, volumeNameOf(call)),
    ),
    route(['POST', 'restore', 'admin'], async (api, call) =>
      api.restore(call.context, await readRestore(call)),
    ),
    // Not GET: a socket proxy that allows only reads must not hand out a database.
    {
      method: 'POST',
      path: '/shoal/volumes/dump',
      role: 'admin',
      deadlineMs,
      handle: async (call) => {
        const { request, context } = call;
        const snapshot = { name: volumeNameOf(call), ref: request.query.get('snapshot') ?? '' };
        const output = await control
          .cluster()
          .volumeBackups.dump(context, snapshot, request.signal);
        return streamReply(output, 'application/octet-stream');
      },
    },
  ];
}

async function readRepository(call: Call): Promise<SetRepositoryRequest> {
  const fields = new JsonFields(await readJsonBody(call));
  const optional = (name: string): string | undefined =>
    fields.has(name) ? fields.text(name) : undefined;
  return {
    Location: fields.text('Location'),
    Password: optional('Password'),
    ReplacePassword: fields.flag('ReplacePassword'),
    Environment: fields.has('Environment')
      ? Object.fromEntries(fields.textMap('Environment'))
      : undefined,
    ClusterSchedule: optional('ClusterSchedule'),
  };
}

async function readRestore(call: Call): Promise<RestoreRequest> {
  const fields = new JsonFields(await readJsonBody(call));
  return {
    Name: fields.text('Name'),
    Snapshot: fields.text('Snapshot'),
    To: fields.text('To'),
    DryRun: fields.flag('DryRun'),
  };
}
