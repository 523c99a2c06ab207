// Checks the shipped schema of `x-shoal` against the table of keys, the example projects and the docs.
import { Ajv } from 'ajv';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { extensionSchema, schemaPath } from './extension-schema.ts';
import { readText, repositoryFiles } from './repository.ts';

const isValid = new Ajv({ strict: false }).compile(JSON.parse(readText(schemaPath)));

function accepts(extension: string): boolean {
  return isValid({ services: { web: { image: 'nginx', 'x-shoal': parse(extension) } } });
}

test('the schema is what "npm run generate" writes', () => {
  expect(readText(schemaPath)).toBe(extensionSchema());
});

test.each([
  'deploy/examples/visits/compose.yaml',
  'deploy/quickstart/demo/compose.yaml',
  'test/testdata/compose/upgrade/blog/compose.yaml',
])('accepts %s', (path) => {
  expect(readText(path)).toContain('x-shoal:');
  expect(isValid(parse(readText(path)))).toBe(true);
});

test('accepts every example of the docs', () => {
  const examples = repositoryFiles()
    .filter((path) => /^(docs\/.*|README)\.md$/.test(path))
    .flatMap((page) => [...readText(page).matchAll(/^( +)x-shoal:(.*\n(?:\1 .*\n)*)/gm)])
    .map((match) => match[2] ?? '');
  expect(examples.length).toBeGreaterThan(10);
  expect(examples.filter((example) => !accepts(example))).toEqual([]);
});

test.each([
  'route: shop.example.com',
  'route.strip-path: true',
  'route: { strip_path: "false", sticky: "${STICKY:-none}", path: null }',
  'volumes: shared',
  'volumes: { policy: shared, paths: [/srv/a, /srv/b] }',
  'templates: true',
])('accepts the form %s', (extension) => {
  expect(accepts(extension)).toBe(true);
});

test.each([
  'rout: { host: shop.example.com }',
  'route: { hots: shop.example.com }',
  'route: { host: [{ name: shop }] }',
  'cron: "@daily"',
  'cron: { overlap: queue }',
  'mounts: { ./data: keep }',
  'standby: 20G',
])('refuses %s', (extension) => {
  expect(accepts(extension)).toBe(false);
});
