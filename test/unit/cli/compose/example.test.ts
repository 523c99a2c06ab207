/** Checks the Compose project of deploy/examples. */
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { loadProject } from '../../../../cli/commands/compose/project.ts';
import { prepareProject } from '../../../../cli/commands/stacks/project.ts';
import { composeHost } from '../../../../cli/commands/compose/platform/compose-host.ts';
import { projectDisk } from '../../../../cli/commands/stacks/platform/project-disk.ts';

const directory = join(import.meta.dirname, '../../../../deploy/examples/visits');

function prepare(variables: Record<string, string>) {
  const host = { ...composeHost(), directory, variable: (name: string) => variables[name] };
  const project = loadProject({ err: (warnings) => expect(warnings).toBe('') }, {}, host);
  return prepareProject(project, projectDisk, {});
}

test('the example translates without a refused, ignored or changed key', () => {
  const { notes, request, recipes, paths } = prepare({ DOMAIN: 'a.example', DB_PASSWORD: 'given' });
  expect(notes).toEqual([]);
  expect(recipes).toMatchObject([{ tags: ['visits-web'] }]);
  expect(paths).toMatchObject([{ path: './schema.sql', pathClass: 'config' }]);
  expect(request.Secrets).toEqual([{ Name: 'visits_db_password', Data: btoa('given') }]);
  expect(Object.fromEntries(request.Services.map(({ Name, Spec }) => [Name, Spec]))).toMatchObject({
    web: {
      Labels: {
        'shoal.http.host': 'a.example',
        'shoal.http.port': '8000',
        'shoal.http.tls': 'auto',
      },
    },
    migrate: { Mode: { ReplicatedJob: {} } },
    db: { Labels: { 'shoal.volumes': 'exclusive', 'shoal.backup.keep': '7d,4w' } },
  });
});

test('the example has no password of its own', () => {
  expect(() => prepare({ DOMAIN: 'a.example' })).toThrow('the variable DB_PASSWORD is not set');
});
