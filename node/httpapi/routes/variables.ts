import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter } from '../query.ts';
import { shoalRoute } from '../shoal-route.ts';

/** The routes of `shoal env`. */
export function variableRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/variables', ({ context }) => control.cluster().variables.list(context)),
    shoalRoute('GET /shoal/stacks/:name/variables', ({ context, params, query }) =>
      control.cluster().variables.get(context, params.name, booleanParameter(query, 'preview')),
    ),
    shoalRoute('POST /shoal/stacks/:name/variables', async ({ context, params, body }) => {
      const fields = await body();
      const change = {
        Set: Object.fromEntries(fields.textMap('Set')),
        Unset: fields.texts('Unset'),
      };
      return { Changed: await control.cluster().variables.change(context, params.name, change) };
    }),
    shoalRoute('POST /shoal/stacks/:name/variables/generate', async ({ context, params, body }) => {
      const fields = await body();
      const request = {
        Names: fields.texts('Names'),
        Length: fields.optionalCount('Length'),
        Encoding: fields.text('Encoding') || undefined,
      };
      return { Changed: await control.cluster().variables.generate(context, params.name, request) };
    }),
  ];
}
