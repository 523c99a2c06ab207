import { expect, test } from 'vitest';

import { runtimeDifferences } from '../../../../cli/compose/translate/differences.ts';
import { translateProject } from '../../../../cli/compose/translate/translate.ts';

const modes = { plain: 0o644, key: 0o600, script: 0o755 };
const secrets = Object.fromEntries(Object.keys(modes).map((name) => [name, { name, file: name }]));

test.for([
  [{}, undefined],
  [{ restart: undefined }, undefined],
  [{ pre_stop: [{ command: ['true'] }] }, 'before an update'],
  [{ volumes_from: ['db:ro'] }, 'read-only'],
  [{ scale: 2 }, 'at one address'],
  [{ scale: 2, deploy: { endpoint_mode: 'dnsrr' } }, undefined],
  [{ environment: { A: null, B: null } }, 'does not unset'],
  [{ secrets: [{ source: 'plain' }, { source: 'key', mode: 0o400 }] }, undefined],
  [{ secrets: [{ source: 'key' }] }, 'loses its mode'],
  [{ secrets: [{ source: 'script' }] }, 'loses its mode'],
])('the note on %j: %s', ([keys, text]) => {
  const db = { image: 'db', restart: 'always' };
  const model = { name: 'shop', secrets, services: { db, app: { ...db, ...keys } } };
  const { request } = translateProject(model, { readFile: () => new Uint8Array(1) });
  expect(runtimeDifferences(model, request, (path) => modes[path])).toMatchObject(
    text ? [{ message: expect.stringContaining(text) }] : [],
  );
});
