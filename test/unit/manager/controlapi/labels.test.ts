/** Shows that docs/labels.md matches the label registry; `vitest -u` rewrites the page. */
import { expect, test } from 'vitest';
import { knownLabels } from '../../../../common/pure/labels.ts';
import { featureLevel } from '../../../../manager/store/levels.ts';

const introduction = `# Labels

This page is generated from \`common/pure/labels.ts\`. Each name links to the page that explains the label, and any default that depends on the service.

Set a service label with \`--label\`, or under \`deploy.labels\` in a stack file. An unknown \`shoal.*\` label on a service gets a warning. *Level* is the [cluster level](upgrading.md) that
introduced the label. *Capability* is what a node must announce to run the service's tasks; a node of an older release may lack it.

| label | set on | values | default | a change replaces tasks | level | capability |
|---|---|---|---|---|---|---|
`;

const code = (text) => `\`${text}\``;

function renderRow({ name, page, on = 'service', values, feature, capability, ...label }) {
  const cells = [
    `[${code(name)}](${page})`,
    on,
    typeof values === 'string' ? values : values.map(code).join(', '),
    label.default === undefined ? '' : code(label.default),
    label.replacesTasks ?? 'no',
    featureLevel[feature],
    on.startsWith('service') ? ['labels', capability ?? []].flat().map(code).join(', ') : '',
  ];
  return `| ${cells.join(' | ')} |\n`;
}

test('docs/labels.md describes every label', async () => {
  const page = introduction + knownLabels.map(renderRow).join('');
  const file = new URL('../../../../docs/labels.md', import.meta.url);
  await expect(page).toMatchFileSnapshot(file.pathname);
});
