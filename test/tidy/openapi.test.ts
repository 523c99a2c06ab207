import { expect, test } from 'vitest';
import { allRoutes } from '../../node/httpapi/route-table.ts';
import { shoalRoutes } from '../../proto/http/shoal-routes.ts';
import { VirtualClock } from '../lib/fakes/virtual-clock.ts';
import { apiReference } from './openapi.ts';
import { readText } from './repository.ts';

test('the API reference is what `npm run generate` makes of the route table', () => {
  for (const [path, text] of Object.entries(apiReference())) expect(readText(path)).toBe(text);
});

test('the server has each route of the table once, with its role, and no other /shoal route', () => {
  const served = allRoutes({ clock: new VirtualClock(), doctor: {} }, {}, {})
    .filter(({ path }) => path.startsWith('/shoal'))
    .map(({ method, path, role }) => `${method} ${path} ${role}`);
  const listed = Object.entries(shoalRoutes).map(([key, { role }]) => `${key} ${role}`);
  expect(served.toSorted()).toEqual(listed.toSorted());
});
