import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { maxTreeBytes } from '../../../common/pure/stacks/file-tree.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { Semaphore } from '../../../common/run/semaphore.ts';
import { authorizeSeed } from '../../../manager/access/roles/operator-services.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute, type ShoalCall } from '../shoal-route.ts';

/** `/shoal/trees` and `/shoal/seeds`: the files that a project ships. */
export function treeRoutes({ control, clock }: ApiParts): readonly Route[] {
  // An upload is held in memory.
  const uploads = new Semaphore({ clock, width: 2, permitMs: 30_000 });
  const upload = async (call: ShoalCall<'POST /shoal/trees/:hash/upload'>): Promise<void> => {
    const { request, params, context } = call;
    const { trees } = control.cluster();
    const permit = await uploads.take(context.signal);
    try {
      const archive = await awaitSignal(request.body(maxTreeBytes), context.signal);
      if (archive === undefined)
        throw new ShoalError(
          'limitExceeded',
          `the file tree is larger than ${humanBytes(maxTreeBytes)}`,
        );
      await trees.upload(context, params.hash, archive);
    } finally {
      permit.end();
    }
  };
  return [
    shoalRoute('POST /shoal/trees/missing', async ({ body, context }) => {
      const hashes = (await body()).texts('Hashes');
      return { Hashes: await control.cluster().trees.missing(context, hashes) };
    }),
    shoalRoute('GET /shoal/trees/:hash/chunks', ({ params, context }) =>
      control.cluster().trees.chunks(context, params.hash),
    ),
    shoalRoute('POST /shoal/trees/:hash/upload', upload, { deadlineMs: Infinity }),
    shoalRoute('GET /shoal/stacks/:name/paths', ({ params, context }) =>
      control.cluster().trees.stackPaths(context, params.name),
    ),
    shoalRoute('GET /shoal/seeds', ({ query, context }) =>
      control.cluster().trees.seedState(context, query.get('name') ?? ''),
    ),
    shoalRoute('POST /shoal/seeds', async (call) => {
      const fields = await call.body();
      const api = control.cluster();
      const volume = fields.text('Volume');
      await authorizeSeed(api, call, volume);
      await api.trees.seed(call.context, volume, fields.text('Hash'), fields.text('Stack'));
    }),
  ];
}
