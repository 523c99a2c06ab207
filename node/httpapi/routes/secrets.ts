import type { SecretApi, SecretView } from '../../../proto/ports/secret-api.ts';
import { fileKinds, type FileKind } from '../../../common/pure/docker/file-references.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { ListReplies } from '../list-reply.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, versionParameter } from '../query.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { readSecretInput, writeSecret } from '../shapes/secret.ts';
import { secretUsage } from '../shapes/secret-usage.ts';
import { shoalRoute } from '../shoal-route.ts';
import { maxApiListSliceRows } from '../limits.ts';
import { type Route, timedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set(['id', 'label', 'name', 'names']);

/**
 * Rows encoded per event-loop iteration. A config is listed with its data, which may be a megabyte.
 */
const sliceRows = { secret: maxApiListSliceRows, config: 4 } as const;

/** The `/secrets` and `/configs` routes, and the list of both with their users. */
export function secretRoutes(parts: ApiParts, lists: ListReplies): readonly Route[] {
  return [
    ...fileKinds.flatMap((kind) => routesOf(parts, lists, kind)),
    shoalRoute('GET /shoal/secrets', async ({ context }) => {
      const api = parts.control.cluster();
      const [secret, config, services] = await Promise.all([
        api.files.secret.list(context, new Map()),
        api.files.config.list(context, new Map()),
        api.listServices(context, new Map(), false),
      ]);
      return secretUsage({ secret, config }, services);
    }),
  ];
}

function routesOf({ control }: ApiParts, lists: ListReplies, kind: FileKind): readonly Route[] {
  const root = `/${kind}s`;
  const api = (): SecretApi => control.cluster().files[kind];
  return [
    timedRoute('GET', root, 'read-only', async ({ request, context }) => {
      const filters = filtersParameter(request.query, filterKeys);
      const rows = await api().list(context, filters);
      return lists.reply(rows, render, request.signal, sliceRows[kind]);
    }),
    timedRoute('POST', `${root}/create`, 'operator', async (call) => {
      const fields = new JsonFields(await readJsonBody(call));
      return jsonReply(201, { ID: await api().create(call.context, readSecretInput(fields)) });
    }),
    timedRoute('GET', `${root}/:id`, 'read-only', async ({ params, context }) =>
      jsonReply(200, writeSecret(await api().get(context, params['id'] ?? ''))),
    ),
    timedRoute('DELETE', `${root}/:id`, 'operator', async ({ params, context }) => {
      await api().remove(context, params['id'] ?? '');
      return emptyReply(204);
    }),
    timedRoute('POST', `${root}/:id/update`, 'operator', async (call) => {
      const fields = new JsonFields(await readJsonBody(call));
      const version = versionParameter(call.request.query, kind);
      await api().update(call.context, call.params['id'] ?? '', version, readSecretInput(fields));
      return emptyReply(200);
    }),
  ];
}

function render(view: SecretView): string {
  return JSON.stringify(writeSecret(view));
}
