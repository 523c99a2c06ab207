import { expect, test } from 'vitest';

import { withLabelLines } from '../../../../cli/commands/stacks/label-errors.ts';
import { loadSample } from '../../../lib/cli/compose-projects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

test.each([
  ['x-shoal:', '  logs:', '    keep: 2d', '    max-size: lots'],
  ['x-shoal:', '  logs.keep: never'],
  ['deploy:', '  labels:', '    shoal.logs.keep: never'],
  ['x-shoal:', '  depends_on: [absent]'],
  [
    'labels:',
    '  shoal.http.host: a.test',
    '  shoal.http.port: "80"',
    '  shoal.http.rate-limit: 10/s',
    '  shoal.http.b.host: b.test',
    '  shoal.http.b.port: "80"',
    '  shoal.http.b.rate-limit: fast',
  ],
])('an error cites the line of the bad value below %s %s', async (...lines) => {
  const text = ['name: shop', 'services:', '  web:', '    image: web:1']
    .concat(lines.map((line) => `    ${line}`))
    .join('\n');
  const { project } = loadSample({ files: { 'compose.yaml': text } });
  const plan = await new ReleasesRig().plan(project.model.services);
  const start = `compose.yaml:${4 + lines.length}: services.web: `;
  expect(withLabelLines(plan, project).Errors).toEqual([
    { Message: expect.stringContaining(start) },
  ]);
});
