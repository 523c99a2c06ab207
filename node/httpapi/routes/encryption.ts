import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/encryption` */
export function encryptionRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/encryption', ({ context }) =>
      control.cluster().encryption.status(context),
    ),
    shoalRoute('POST /shoal/encryption/on', ({ context }) =>
      control.cluster().encryption.turn(context, 'on'),
    ),
    shoalRoute('POST /shoal/encryption/off', async ({ context, body }) => {
      const wish = (await body()).flag('Force') ? 'forced-off' : 'off';
      return await control.cluster().encryption.turn(context, wish);
    }),
  ];
}
