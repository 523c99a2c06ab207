import { ShoalError } from '../../../common/pure/errors.ts';
import type { ImportQuery, VolumeImport } from '../../../proto/http/volume-archives.ts';
import { authorizeSeed } from '../../../manager/access/roles/operator-services.ts';
import { requireRole } from '../../../manager/access/roles/require-role.ts';
import type { Route } from '../call.ts';
import type { Request, Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { streamReply } from '../reply.ts';
import { rawShoalRoute, type ShoalCall, shoalRoute } from '../shoal-route.ts';
import { flagOf, volumeNameOf } from './volumes.ts';

type ImportCall = ShoalCall<'POST /shoal/volumes/import'>;

/** `/shoal/volumes/import` and `export`. Both take as long as their archive does. */
export function volumeArchiveRoutes({ control }: ApiParts): readonly Route[] {
  const receive = async (call: ImportCall): Promise<VolumeImport> => {
    const api = control.cluster();
    const query = readImport(call);
    if (query.overwrite === true) requireRole(call.caller, 'admin', 'overwriting a volume');
    await authorizeSeed(api, call, query.name);
    return await api.volumeArchives.importVolume(call.context, query, uploadOf(call.request));
  };
  const send = async (call: ShoalCall<'POST /shoal/volumes/export'>): Promise<Response> => {
    const { context, query, request } = call;
    const api = control.cluster();
    const name = volumeNameOf(call);
    const ref = query.get('snapshot');
    const path = query.get('path') ?? '';
    if (ref === null && path !== '')
      throw new ShoalError('invalidArgument', 'a path needs a snapshot: add --at latest');
    const current = { name, node: query.get('node') ?? '', pause: flagOf(query, 'pause') };
    const frames = await (ref === null
      ? api.volumeArchives.exportVolume(context, current, request.signal)
      : api.volumeBackups.export(context, { name, ref, path }, request.signal));
    return streamReply(frames, 'application/octet-stream');
  };
  return [
    shoalRoute('POST /shoal/volumes/import', receive, { deadlineMs: undefined }),
    rawShoalRoute('POST /shoal/volumes/export', send, { deadlineMs: undefined }),
  ];
}

function readImport(call: ImportCall): ImportQuery {
  const { query } = call;
  const text = (name: keyof ImportQuery, form: RegExp, what: string): string => {
    const value = query.get(name) ?? '';
    if (value === '' || form.test(value)) return value;
    throw new ShoalError('invalidArgument', `the parameter ${name} must be ${what}`);
  };
  const flag = (name: keyof ImportQuery): boolean =>
    ['1', 'true'].includes(text(name, /^(?:[01]|true|false)$/, 'true or false'));
  return {
    name: volumeNameOf(call),
    node: query.get('node') ?? '',
    defaultNode: query.get('defaultNode') ?? '',
    size: Number(text('size', /^\d{1,15}$/, 'a number of bytes')),
    source: text('source', /^[\da-f]{64}$/, 'a SHA-256 in hex'),
    stack: text('stack', /^[\w.-]{1,128}$/, "a stack's name"),
    overwrite: flag('overwrite'),
    dryRun: flag('dryRun'),
  };
}

export async function* uploadOf({ pieces }: Request): AsyncGenerator<Uint8Array> {
  try {
    yield* pieces?.() ?? [];
  } catch (cause) {
    throw new ShoalError('cancelled', 'the upload broke off', { cause });
  }
}
