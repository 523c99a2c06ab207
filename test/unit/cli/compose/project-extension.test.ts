// The top-level `x-shoal`.
import { expect, test } from 'vitest';

import { projectDisk } from '../../../../cli/commands/stacks/platform/project-disk.ts';
import { prepareProject } from '../../../../cli/commands/stacks/project.ts';
import { loadSample } from '../../../lib/cli/compose-projects.ts';

function notesOf(top: string, keys = 'image: shop, x-shoal: { drain: auto }'): readonly string[] {
  const files = { 'compose.yaml': `${top}\nservices:\n  web: { ${keys} }\n` };
  const { project, errors } = loadSample({ files });
  if (project === undefined) throw new Error(errors.join('\n'));
  return prepareProject(project, projectDisk, {}).notes;
}

const typo = 'x-shoal.chekpoint: unknown key; did you mean "checkpoint"?';

test.each([
  ['x-shoal: { chekpoint: required }', typo],
  ['x-shoal: &unused { chekpoint: required }', typo],
  ['x-base: &base { chekpoint: required }\nx-shoal: *base', typo],
  ['x-base: &base { chekpoint: required }\nx-shoal: { <<: *base }', typo],
  ['x-shoal: { compress: false }', 'x-shoal.compress: unknown key; the keys here are'],
  ['x-shoal: { backup: { keep: 7d } }', 'x-shoal.backup: it belongs in the x-shoal of'],
  ['x-shoal: [checkpoint]', 'x-shoal: it must be a mapping'],
])('%j is refused', (top, error) => {
  expect(() => notesOf(top)).toThrow(error);
});

test.each([
  ['x-shaol: { route: a.test }', 'did you mean x-shoal'],
  ['deploy: { x-shoal: { route: a.test } }', 'it belongs directly in a service'],
])('a service with %j is refused', (keys, error) => {
  expect(() => notesOf('', `image: shop, ${keys}`)).toThrow(error);
});

test('a limit of a required checkpoint is reported', () => {
  expect(notesOf('x-shoal: { checkpoint: required, checkpoint-pause: 1s }')).toEqual([
    expect.stringContaining('pause: ignored: it limits only'),
  ]);
});

test('a schedule is reported if no image can be updated', () => {
  const top = 'x-shoal: { updates: notify }';
  expect(notesOf(top)).toEqual([]);
  expect(notesOf(top, `image: "shop@sha256:${'a'.repeat(64)}"`)).toEqual([
    expect.stringContaining('x-shoal.updates: ignored: only a deploy changes'),
  ]);
});

test.each([
  ['&all { drain: auto, route: a.test }', '*all'],
  ['&all { drain: auto, route: a.test }', '{ <<: *all, route: b.test }'],
  ['{ defaults: &some { drain: auto } }', '*some'],
  ['{ hosts: { main: &host a.test } }', '{ route: *host }'],
])('the anchor in %s is not reported', (top, own) => {
  expect(notesOf(`x-shoal: ${top}`, `image: shop, expose: [80], x-shoal: ${own}`)).toEqual([]);
});

test('a key beside an anchor is refused', () => {
  const top = 'x-shoal: { defaults: &some { drain: auto }, chekpoint: required }';
  expect(() => notesOf(top, 'image: shop, x-shoal: *some')).toThrow(`compose.yaml:1: ${typo}`);
});

test('the keys of an included file get a warning', () => {
  const files = {
    'compose.yaml': 'include: [db.yaml]',
    'db.yaml': 'x-shoal: { checkpoint: required }\nservices: { db: { image: db } }',
  };
  expect(loadSample({ files }).warnings).toEqual([
    'db.yaml:1: x-shoal.checkpoint: ignored in an included file: set it in the main one',
  ]);
});
