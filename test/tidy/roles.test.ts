// Generates the table of docs/reference/roles.md from the route table; `vitest --update` rewrites it.
import { expect, test } from 'vitest';

import { apiRoles } from '../../common/pure/access/api-roles.ts';
import { allRoutes } from '../../node/httpapi/route-table.ts';
import { VirtualClock } from '../lib/fakes/virtual-clock.ts';
import { stackRoleOf } from './openapi.ts';
import { readText } from './repository.ts';

test('roles.md has the roles of every route of the Docker API', async () => {
  const routes = allRoutes({ clock: new VirtualClock(), doctor: {} }, {}, {})
    .filter(({ path }) => !path.startsWith('/shoal'))
    .map(({ method, path, role }) => ({ key: `${method} ${path}`, role }))
    .toSorted((a, b) => apiRoles.indexOf(a.role) - apiRoles.indexOf(b.role));
  const groups = Map.groupBy(routes, ({ key, role }) => `${role} | ${stackRoleOf(key, role)}`);
  const rows = [...groups].map(([roles, group]) => {
    const names = group.map(({ key }) => `\`${key.replaceAll(/\**:(\w+)/g, '{$1}')}\``);
    return `| ${roles} | ${names.join(', ')} |\n`;
  });
  const page = readText('docs/reference/roles.md');
  const generated = /(?<=<!-- Generated .*\n)[^]*(?=<!-- End)/;
  expect(page).toMatch(generated);
  await expect(
    page.replace(generated, `\n| role | stack token | routes |\n|---|---|---|\n${rows.join('')}\n`),
  ).toMatchFileSnapshot('../../docs/reference/roles.md');
});
