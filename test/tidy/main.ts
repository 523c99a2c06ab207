// Part of `npm run generate`: writes one TypeScript project per code class from the layout table, the API reference, and the schema of `x-shoal`.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { extensionSchema, schemaPath } from './extension-schema.ts';
import { globsOf } from './layout.ts';
import { apiReference } from './openapi.ts';
import { root } from './repository.ts';

const lib = ['es2026', 'esnext.disposable'];

/**
 * The TypeScript projects to generate. Each sees only its own libraries and the projects that it
 * references.
 */
const projects = [
  { codeClass: 'pure', options: { lib: ['es2026'] }, references: [] },
  { codeClass: 'shell', options: { lib }, references: ['pure'] },
  { codeClass: 'edge', options: { lib, types: ['node'] }, references: ['pure', 'shell'] },
] as const;

for (const { codeClass, options, references } of projects) {
  const { include, exclude } = globsOf(codeClass);
  if (codeClass === 'shell') include.push('tsconfig/pure.d.ts');
  const project = {
    extends: './base.json',
    compilerOptions: { ...options, tsBuildInfoFile: `../dist/${codeClass}.tsbuildinfo` },
    include: include.map((glob) => `../${glob}`),
    exclude: exclude.map((glob) => `../${glob}`),
    references: references.map((name) => ({ path: `./${name}.json` })),
  };
  const header = '// Generated from test/tidy/layout.ts by `npm run generate`. Do not edit.';
  const text = `${header}\n${JSON.stringify(project, undefined, 2)}\n`;
  writeFileSync(join(root, `tsconfig/${codeClass}.json`), text);
}

for (const [path, text] of Object.entries(apiReference())) writeFileSync(join(root, path), text);
writeFileSync(join(root, schemaPath), extensionSchema());
