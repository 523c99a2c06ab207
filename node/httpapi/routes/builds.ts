import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { emptyReply, streamReply } from '../reply.ts';
import { rawShoalRoute, shoalRoute } from '../shoal-route.ts';

const phases = { first: 'first', repeat: 'repeat', built: 'built', load: 'load' } as const;

/** `/shoal/stacks/:name/builds`: the platform to build for, and the images of earlier builds. */
export function buildRoutes({ control, worker, pollDisk }: ApiParts): readonly Route[] {
  const room = rawShoalRoute('POST /shoal/builds/room', async (call) => {
    const body = await call.body();
    const Phase = body.choice('Phase', 'phase', phases, undefined);
    const asked = { ID: body.text('ID'), Bytes: body.count('Bytes'), Inodes: body.count('Inodes') };
    const held = worker?.()?.buildRoom?.({ ...asked, Phase }, call.context.signal, pollDisk);
    return held ? streamReply(held, 'application/octet-stream') : emptyReply(200);
  });
  return [
    { ...room, deadlineMs: undefined },
    shoalRoute('POST /shoal/stacks/:name/builds/platform', async (call) => {
      const Services = (await call.body()).children('Services').map((one) => ({
        Name: one.text('Name'),
        Constraints: one.texts('Constraints'),
        Volumes: one.texts('Volumes'),
      }));
      return await control
        .cluster()
        .images.builds.platform(call.context, call.params.name, { Services });
    }),
    shoalRoute('POST /shoal/stacks/:name/builds/find', async (call) => {
      const body = await call.body();
      const query = { Tag: body.text('Tag'), Keys: body.texts('Keys') };
      return await control.cluster().images.builds.find(call.context, call.params.name, query);
    }),
    shoalRoute('POST /shoal/stacks/:name/builds/record', async (call) => {
      const body = await call.body();
      const record = { Tag: body.text('Tag'), ID: body.text('ID'), Key: body.text('Key') };
      await control.cluster().images.builds.record(call.context, call.params.name, record);
    }),
  ];
}
