// Compares `shoal compose config` with Docker Compose on the samples of test/testdata/compose.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, test } from 'vitest';

import { readSample, sampleNames } from '../../lib/cli/compose-projects.ts';
import { launcher } from './lib/run.ts';
import { dotenvLine } from '../../../cli/compose/load/dotenv.ts';
import { hardValues } from '../../lib/cli/hard-values.ts';

const reference = 'docker-compose';

test.each(sampleNames())('%s loads as in Docker Compose', (name) => {
  const { files, options = {}, variables } = readSample(name);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-compose-'));
  const cwd = join(folder.path, 'shop');
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const flags = Object.entries(options).flatMap(([key, values]) =>
    [values].flat().flatMap((value) => [`--${key.replace(/[A-Z]/, '-$&').toLowerCase()}`, value]),
  );
  const env = { ...variables, PATH: process.env['PATH'], HOME: folder.path };
  const modelOf = (program: string, ...verb: string[]): unknown => {
    const args = [...verb, ...flags, 'config', '--format', 'json'];
    return JSON.parse(execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }));
  };
  expect(modelOf(launcher, 'compose')).toEqual(modelOf(reference));
});

test('Docker Compose reads exported variables as they were stored', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-compose-'));
  const lines = Object.entries(hardValues).map(([name, value]) => dotenvLine(name, value));
  writeFileSync(join(folder.path, '.env'), lines.join(''));
  writeFileSync(
    join(folder.path, 'compose.yaml'),
    'services: { web: { image: a, env_file: .env } }',
  );
  const json = execFileSync(reference, ['config', '--format', 'json'], {
    cwd: folder.path,
    encoding: 'utf8',
  });
  expect(JSON.parse(json.replaceAll('$$', '$')).services.web.environment).toEqual(hardValues);
});
