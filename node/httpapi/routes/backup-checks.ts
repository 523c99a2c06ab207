import type { Route } from '../call.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { encodeText, streamReply } from '../reply.ts';
import { rawShoalRoute } from '../shoal-route.ts';
import { volumeNameOf } from './volumes.ts';

/** Verifying and repairing backups. Each ends when its client disconnects. */
export function backupCheckRoutes({ control }: ApiParts): readonly Route[] {
  return [
    rawShoalRoute('POST /shoal/volumes/verify', async (call) => {
      const snapshot = { name: volumeNameOf(call), ref: call.query.get('snapshot') ?? '' };
      return linesReply(
        await control.cluster().backupChecks.verify(call.context, snapshot, call.request.signal),
      );
    }),
    rawShoalRoute('POST /shoal/volumes/repair', async ({ context, body, request }) => {
      const fields = await body();
      const repair = {
        Name: fields.text('Name'),
        Remove: fields.has('Remove') ? fields.texts('Remove') : undefined,
      };
      return linesReply(
        await control.cluster().backupChecks.repair(context, repair, request.signal),
      );
    }),
  ];
}

function linesReply(lines: AsyncIterable<object>): Response {
  const encoded = async function* (): AsyncGenerator<Uint8Array> {
    for await (const line of lines) yield encodeText(`${JSON.stringify(line)}\n`);
  };
  return streamReply(encoded());
}
