// Generates docs/reference/x-shoal.md and the tables of problems.md from the texts of `shoal help`; `vitest --update` rewrites them.
import { expect, test } from 'vitest';

import {
  type KeyDescription,
  type KeySection,
  keySections,
  labelFallback,
  labelPage,
  labelType,
} from '../../cli/commands/help/render/keys.ts';
import { updateOrUpdates } from '../../cli/commands/help/render/key-texts.ts';
import { problemTexts } from '../../cli/commands/help/render/problem-texts.ts';
import { type KnownLabel, knownLabels, serviceLabels } from '../../common/pure/labels/labels.ts';
import { problemKinds } from '../../proto/http/problems.ts';
import { readText } from './repository.ts';

const introduction = `# The keys of x-shoal

<!-- Generated from cli/commands/help/render/key-texts.ts and common/pure/labels/labels.ts by \`vitest run test/tidy/help-pages.test.ts --update\`. -->

\`x-shoal\` holds the settings for which a Compose file has no key of its own. Docker Compose ignores it, so the same file still works there. It can stand at the top of the file, for the whole project, and in each service:

\`\`\`yaml
x-shoal:
  cluster: production
services:
  web:
    image: registry.example.com/shop:1
    x-shoal:
      route: { host: shop.example.com, port: 8000, tls: auto }
      scale: { max: 4, cpu: 70% }
\`\`\`

This page lists every key and every [label](#labels). \`shoal help KEY\` prints the same text in the terminal, and [a JSON Schema](compose-keys.md#completion-in-editors) lets your editor complete the keys.

- A dot in a name stands for nesting: \`route.port\` is the key \`port\` inside \`route\`.
- In a service's keys, \`-\` and \`_\` mean the same. Where a key takes several values, you can write a YAML list.
- A duration is a number with a unit, such as \`90s\`, \`10m\` or \`7d\`.
- A key is not set unless its entry names a default.

| section | keys |
|---|---|
${keySections.map(contentsRow).join('\n')}

## update or updates?

${updateOrUpdates}

\`\`\`yaml
services:
  web:
    image: registry.example.com/shop:1
    x-shoal:
      route: shop.example.com
      update: { canary: "10%:5m" } # try each new version on a tenth of the requests first
      updates: notify # send a message when the tag 1 names a newer image
\`\`\`

The keys of \`update\` are under [Testing a release](#testing-a-release), and \`updates\` is under [The whole project](#the-whole-project). Compose's own \`deploy.update_config\` says how many replicas are replaced at a time.
`;

const notes = {
  project:
    'These keys stand in the `x-shoal` at the top of the main Compose file. A deploy refuses any other key there, unless a YAML alias copies it. Shoal ignores the top-level `x-shoal` of an included file, with a warning.\n\n',
  service: '',
  compose:
    'You rarely need these keys, because `shoal deploy` sets their labels from ordinary Compose keys. Each example shows that Compose key, and the type is that of the label.\n\n',
  command: 'Do not write these keys. The command in each example sets the label for you.\n\n',
};

function contentsRow({ heading, keys }: KeySection): string {
  const anchor = heading.toLowerCase().replaceAll(',', '').replaceAll(' ', '-');
  return `| [${heading}](#${anchor}) | ${keys.map(({ key }) => `\`${key}\``).join(', ')} |`;
}

const replacing = {
  yes: ' A change replaces the tasks.',
  'when added or removed': ' Adding or removing it replaces the tasks.',
};

function labelLine(label: KnownLabel, keyDefault: string): string {
  const place = label.on ? ` on the ${label.on}` : '';
  const differs = label.default !== undefined && labelFallback(label) !== keyDefault;
  const fallback = differs ? `, with the default ${labelFallback(label)}` : '';
  return `- Label: [\`${label.name}\`](${labelPage(label)})${place}${fallback}.${replacing[label.replacesTasks] ?? ''}`;
}

function labelRow(label: KnownLabel): string {
  return `| [\`${label.name}\`](${labelPage(label)}) | ${label.on} | ${labelType(label)} | ${labelFallback(label)} |\n`;
}

const labels = `## Labels

Shoal stores most keys as labels of the service. You set the labels yourself with \`shoal service\` and \`docker service\`, or under \`deploy.labels\` for \`docker stack\`:

    shoal service update --label-add shoal.http.rate-limit=20/s shop_web

Each key above names its label, which links to the page that explains it. In a label, a list is joined with commas, a mapping is JSON, and an error page is the HTML itself. Changing a label replaces no task, unless its entry says so.

Shoal refuses a new \`shoal.*\` label that it does not know or that is on the wrong object. A service that already has such a label only gets a warning.

These labels belong on other objects than services, and have no key:

| label | object | values | default |
|---|---|---|---|
${knownLabels
  .filter(({ name }) => !serviceLabels.has(name))
  .map(labelRow)
  .join('')}`;

function keyEntry({ key, about, type, label, example, ...one }: KeyDescription): string {
  const facts = [
    `- Type: ${type}`,
    ...(one.default === 'not set' ? [] : [`- Default: ${one.default}`]),
    ...(label ? [labelLine(label, one.default)] : []),
  ];
  return `### \`${key}\`

${about}

${facts.join('\n')}

\`\`\`${example.startsWith('shoal ') ? 'sh' : 'yaml'}
${example}
\`\`\`
`;
}

test('x-shoal.md describes every key and label', async () => {
  const sections = keySections.map(
    ({ heading, place, keys }) =>
      `## ${heading}\n\n${notes[place]}${keys.map(keyEntry).join('\n')}`,
  );
  const page = [introduction, ...sections, labels].join('\n');
  expect(knownLabels.filter(({ name }) => !page.includes(`[\`${name}\`]`))).toEqual([]);
  await expect(page).toMatchFileSnapshot('../../docs/reference/x-shoal.md');
});

test('problems.md describes every kind of problem once', async () => {
  const described = Object.values(problemTexts).flatMap((texts) => Object.keys(texts));
  expect(described.toSorted()).toEqual(Object.keys(problemKinds).toSorted());
  let page = readText('docs/reference/problems.md');
  for (const [heading, texts] of Object.entries(problemTexts)) {
    const rows = Object.entries(texts).map(([kind, text]) => {
      const mark = problemKinds[kind] === 'critical' ? '**' : '';
      return `| ${mark}\`${kind}\`${mark} | ${text} |\n`;
    });
    const generated = new RegExp(`(?<=## ${heading}\n\n<!-- Generated .*\n)[^]*?(?=<!-- End)`);
    expect(page).toMatch(generated);
    page = page.replace(
      generated,
      () => `\n| kind | what it means |\n|---|---|\n${rows.join('')}\n`,
    );
  }
  await expect(page).toMatchFileSnapshot('../../docs/reference/problems.md');
});
