/** Shows that the label registry matches admission and docs/reference/labels.md; `vitest --update` rewrites the page. */
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { knownLabels } from '../../../../common/pure/labels/labels.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';

const introduction = `# Labels

<!-- Generated from common/pure/labels/labels.ts by \`vitest run test/unit/manager/controlapi/labels.test.ts --update\`. -->

Shoal stores its settings as labels. **In a Compose file, write [the keys of \`x-shoal\`](x-shoal.md) instead**, which set these labels for you. You need the labels themselves with \`shoal service\`, \`docker service\` and \`docker stack\`:

    shoal service update --label-add shoal.http.rate-limit=20/s shop_web

In a stack file, put them under \`deploy.labels\`. A label belongs on a service unless the table names another object. Shoal refuses a new \`shoal.*\` label that it does not know or that is on the wrong object, and names the nearest known one. If a service already has such a label, it only gets a warning, and can still be updated and rolled back.

Each name links to the page that explains the label. \`shoal deploy\` chooses [other defaults](x-shoal.md) for some of them. A duration has the same forms as on [the command line](cli.md).

| label | values | default | a change replaces tasks |
|---|---|---|---|
`;

const code = (text) => `\`${text}\``;

function renderRow({ name, page, on = 'service', values, ...label }) {
  const cells = [
    `[${code(name)}](${posix.relative('/reference', `/guides/${page}`)})${on === 'service' ? '' : ` (${on})`}`,
    typeof values === 'string' ? values : values.map(code).join(', '),
    label.default === undefined ? '' : code(label.default),
    label.replacesTasks ?? 'no',
  ];
  return `| ${cells.join(' | ')} |\n`;
}

test('docs/reference/labels.md describes every label', async () => {
  const page = introduction + knownLabels.map(renderRow).join('');
  const file = new URL('../../../../docs/reference/labels.md', import.meta.url);
  await expect(page).toMatchFileSnapshot(file.pathname);
});

test.each([
  ['shoal.lb.mode', 'proxy'],
  ['shoal.drain', 'stop-first'],
  ['shoal.volumes', 'shared'],
  ['shoal.backup.keep', '7'],
  ['shoal.container.shm-size', '1g'],
])('%s=%s can be planned, and has the described effect on tasks', (name, value) => {
  const rig = new HomesRig();
  rig.create('db');
  const before = rig.serviceNamed('db');
  const taskIds = () => rig.view.tasksOfService(before.id).map(({ id }) => id);
  const [first] = taskIds();
  const options = { labels: { [name]: value } };
  const request = { kind: 'update', ref: 'db', version: before.current.version };
  const plan = admit(rig.view, { ...request, spec: volumeSpec('db', options) });
  expect(rig.serviceNamed('db')).toBe(before);

  expect(rig.change('db', options)).toEqual(plan.result);
  expect(rig.serviceNamed('db').current.spec).toEqual(plan.spec);
  const { replacesTasks } = knownLabels.find((label) => label.name === name);
  expect(taskIds().some((id) => id !== first)).toBe(replacesTasks === 'yes');
});
