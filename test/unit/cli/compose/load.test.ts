import { join } from 'node:path';

import { describe, expect, test } from 'vitest';

import type { ComposeProject } from '../../../../cli/compose/load/load.ts';
import { printModel } from '../../../../cli/compose/print.ts';
import {
  loadSample,
  readSample,
  sampleNames,
  type SampleProject,
  samplesFolder,
} from '../../../lib/cli/compose-projects.ts';

function load(sample: SampleProject): ComposeProject {
  const { project, errors } = loadSample(sample);
  if (project === undefined) throw new Error(errors.join('\n'));
  return project;
}

function errorsOf(text: string, others: SampleProject['files'] = {}): readonly string[] {
  return loadSample({ files: { 'compose.yaml': text, ...others } }).errors;
}

const web = 'services:\n  web:\n    image: shop\n';

// test/integration/cli/compose.long.test.ts compares the same samples with Docker Compose.
describe.each(sampleNames())('the sample %s', (name) => {
  const sample = readSample(name);

  test('has its model', async () => {
    const text = printModel(load(sample).model, 'yaml');
    await expect(text).toMatchFileSnapshot(join(samplesFolder, `${name}.model`));
  });

  test('loads the same with a byte order mark and CRLF', () => {
    const encode = (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`);
    const files = Object.entries(sample.files).map(([path, text]) => [path, encode(text)]);
    expect(load({ ...sample, files: Object.fromEntries(files) }).model).toEqual(load(sample).model);
  });
});

describe('a .env in Latin-1', () => {
  const withDotenv = (text: string) => ({
    files: { 'compose.yaml': `${web}    hostname: \${A}\n`, '.env': Buffer.from(text, 'latin1') },
  });

  test.each(['# grüß\nA=a', 'A=a # café\n', 'A="a" # é'])(
    'loads with the comment of %j',
    (text) => {
      expect(load(withDotenv(text)).model).toEqual(load(withDotenv('A=a')).model);
    },
  );

  test.each(['B=grüß', "B='é'", 'B="a\né"'])('is refused for the value of %j', (line) => {
    expect(loadSample(withDotenv(`A=a\n${line}\n`)).errors).toEqual([
      expect.stringMatching(/\.env:2: B: the variable is not UTF-8; save the file as UTF-8$/),
    ]);
  });
});

describe('a project', () => {
  test('is found above the working directory, and named after its own', () => {
    const { model, directory } = load({ files: { 'compose.yaml': web }, directory: '/shop/src' });
    expect([model.name, directory]).toEqual(['shop', '/shop']);
  });

  test.each(['tls', 'auth'])('keeps a secret that only route.%s names', (key) => {
    const text = `${web}    x-shoal: { route: { ${key}: 'secret:cert' } }\nsecrets: { cert: { file: a }, idle: { file: b } }`;
    expect(Object.keys(load({ files: { 'compose.yaml': text } }).model.secrets)).toEqual(['cert']);
  });

  test.each([
    "x-shoal: { route: [{ host: a }, { auth: 'secret:cert' }] }",
    "labels: ['shoal.http.b.tls=secret:cert']",
  ])('keeps the secret of %s', (keys) => {
    const text = `${web}    ${keys}\nsecrets: { cert: { file: a }, idle: { file: b } }`;
    expect(Object.keys(load({ files: { 'compose.yaml': text } }).model.secrets)).toEqual(['cert']);
  });

  test('loads the same from its printed model', () => {
    const { model } = load(readSample('yaml'));
    const text = 'a: $b # "c"\n\u0085';
    const more = {
      ...model,
      'x-texts': [text, { [text.slice(0, 2)]: ['', '-', '--a', 'null', []] }],
    };
    expect(load({ files: { 'compose.yaml': printModel(more, 'yaml') } }).model).toEqual(more);
  });

  test('keeps x- keys, interpolated and merged', () => {
    const files = {
      'compose.yaml': `${web}    x-shoal: { route: $HOST, scale: { max: 3 } }`,
      'compose.override.yaml': `${web}    x-shoal: { scale: { min: 1 } }`,
    };
    const { model } = load({ files, variables: { HOST: 'a.example' } });
    expect(model.services['web']?.['x-shoal']).toEqual({
      route: 'a.example',
      scale: { max: 3, min: 1 },
    });
  });

  test('locates a value in the file that gave it, or else its parent', () => {
    const { locate } = load(readSample('merge'));
    expect(locate(['services', 'merged', 'ports', 1, 'target'])).toBe('compose.yaml:7');
    expect(locate(['services', 'merged', 'ports', 3])).toBe('compose.override.yaml:7');
    expect(locate(['services', 'merged', 'build', 'absent'])).toBe('compose.override.yaml:3');
  });

  test('tells relative sources from absolute ones', () => {
    const { isRelativeSource } = load(readSample('keys'));
    expect(['/shop/x', '/home/user/y', '/z/'].map(isRelativeSource)).toEqual([true, false, false]);
  });

  test('gives the variable of an included secret', () => {
    const files = {
      'compose.yaml': 'include: [part/compose.yaml]',
      'part/compose.yaml': `${web}    secrets: [key]\nsecrets: { key: { environment: KEY } }`,
      'part/.env': 'KEY=value',
    };
    expect(load({ files }).variable('KEY')).toBe('value');
  });

  test('warns of an unset variable and of a command that is cut short', () => {
    const files = { 'compose.yaml': `${web}    user: $WHO\n    command: a && b` };
    expect(loadSample({ files }).warnings).toEqual([
      'compose.yaml:4: services.web.user: the variable WHO is not set, so it is empty',
      expect.stringContaining('compose.yaml:5: services.web.command: no shell runs it'),
    ]);
  });
});

describe('errors', () => {
  test('of all kinds and files come in one run, with file, line and key', () => {
    const text = `services:
  web:
    image: \${TAG:?choose a release}
    enviroment: {}
    ports: ["80:http"]
    depends_on: [databse]
    env_file: [web.env, missing.env]
    volumes: [{ type: bnid, target: /a }, { type: tmpfs }]
    user:
  database:
    restart: always
    restart: "no"
`;
    const override = 'services:\n  web:\n    healthcheck: { interval: 5 }';
    expect(
      errorsOf(text, { 'compose.override.yaml': override, 'web.env': 'A=1\nB="2' }).toSorted(),
    ).toEqual([
      'compose.override.yaml:3: services.web.healthcheck.interval: it must be a duration with a unit, such as 30s or 1m30s',
      'compose.yaml:10: services.database: the service needs an image or a build',
      'compose.yaml:12: services.database.restart: the key is already set in line 11',
      'compose.yaml:3: services.web.image: the variable TAG needs a value: choose a release',
      'compose.yaml:4: services.web.enviroment: unknown key; did you mean "environment"?',
      'compose.yaml:5: services.web.ports[0]: it must be [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]',
      'compose.yaml:6: services.web.depends_on[0]: "databse" is not among the top-level services; did you mean "database"?',
      'compose.yaml:7: services.web.env_file[1]: cannot read missing.env: no such file',
      'compose.yaml:8: services.web.volumes[0].type: it must be one of bind, volume, tmpfs, cluster, npipe, image; did you mean "bind"?',
      'compose.yaml:8: services.web.volumes[1]: it needs the key "target"',
      'compose.yaml:9: services.web.user: it must be a single value, but it is empty',
      'web.env:2: B: the value has no closing quote',
    ]);
  });

  test.each([
    ['user: "a\n    tty: true\n', ':4: invalid YAML: Missing closing "quote'],
    ['user:a\n    tty: true', ':4: invalid YAML: expected KEY: VALUE'],
    ['user:\u00A0a\n    tty: true', 'no-break space'],
    ['user: *nobody', 'the alias *nobody has no anchor'],
    ['user: 1000', 'it must be text; put it in quotes'],
    ['user: ${A:1}', 'invalid ${…}'],
    ['environment:\n      - A: b', 'remove the dash'],
    ['environment: [A = b]', 'remove the space after the name'],
    ['command: a "b', 'a quote or a backslash without its end'],
    ['ports: ["1-3:1-2"]', 'the same length'],
    ['volumes: ["data:/a"]', '"data" is not among the top-level volumes'],
    ['tmpfs: /a\n    volumes: [/b:/a/]', 'services.web.tmpfs has the same target'],
    ['network_mode: host\n    networks: [default]', 'either network_mode or networks'],
    ['scale: 2\n    deploy: { replicas: 3 }', 'it differs from deploy.replicas'],
    ['scale: 2\n    container_name: web', 'several replicas'],
    ['healthcheck: { test: [curl] }', 'must start with CMD'],
    ['depends_on: [db]\n  db: { image: db, profiles: [x] }', 'no active profile enables'],
    ['depends_on: [db]\n  db: { image: db, links: [web] }', 'cycle: web -> db -> web'],
    ['extends: base', 'there is no service "base"'],
    ['secrets: [key]\nsecrets: { key: {} }', 'exactly one of file, environment'],
  ])('%j is refused', (lines, message) => {
    expect(errorsOf(`${web}    ${lines}`)).toEqual([expect.stringContaining(message)]);
  });

  test('name a missing or empty file, and an invalid project name', () => {
    expect(loadSample({ files: {} }).errors).toEqual([
      expect.stringContaining('no compose.yaml in /shop'),
    ]);
    expect(errorsOf('# nothing')).toEqual(['compose.yaml: the file is empty']);
    const named = loadSample({ files: { 'compose.yaml': web }, options: { projectName: 'Shop' } });
    expect(named.errors).toEqual([expect.stringContaining('only lowercase letters')]);
  });

  test('and warnings show no value of a variable', () => {
    const single = 'tty scale mem_limit cgroup env_file pull_policy stop_grace_period gpus'.split(
      ' ',
    );
    const listed = 'ports networks depends_on secrets links extra_hosts'.split(' ');
    const lines = [
      ...single.map((key) => `${key}: $S`),
      ...listed.map((key) => `${key}: [$S]`),
      'volumes: ["$S:/a"]',
      'user: ${U:?$S}',
    ];
    const files = {
      'compose.yaml': `${web}    ${lines.join('\n    ')}`,
      '.env': 'S=hunter2\nA=a$hunter2\nhunter2 hunter2\nB="hunter2',
    };
    const { errors, warnings } = loadSample({ files });
    expect([errors.length, warnings.length]).toEqual([lines.length + 2, 1]);
    expect([...errors, ...warnings].join('\n')).not.toContain('hunter2');
  });
});

describe('input without bounds is refused', () => {
  const levels = Array.from({ length: 40 }, (_, level) => level);
  const tooLarge = 'expanded, the project has more than 200,000 values or 20 MB';
  const lines = (length: number, line: (index: number) => string): string =>
    Array.from({ length }, (_, index) => `${line(index)}\n`).join('');
  const services = (count: number, keys: string): string =>
    `services:\n${lines(count, (n) => `  s${n}: { image: a, ${keys} }`)}`;
  const big = `BIG=${'x'.repeat(1_000_000)}\n`;
  const base = `${web}    environment: [${lines(2000, (n) => `      V${n}=a,`)}    ]\n`;

  test.each<[string, string, SampleProject['files'], string]>([
    [
      'an alias bomb',
      `x-0: &a0 [a]\n${levels.map((n) => `x-${n + 1}: &a${n + 1} [*a${n}, *a${n}]`).join('\n')}`,
      {},
      tooLarge,
    ],
    ['an alias inside its anchor', `${web}x-a: &a [*a]`, {}, 'inside its own anchor'],
    ['deep nesting', `x-a: ${'['.repeat(200)}${']'.repeat(200)}`, {}, 'nested more than 100'],
    [
      'an include cycle',
      'include: [a.yaml]',
      { 'a.yaml': 'include: [compose.yaml]' },
      'a.yaml:1: include[0]: the files include each other',
    ],
    [
      'includes that multiply',
      'include: [0.yaml]',
      Object.fromEntries(
        levels.map((n) => [
          `${n}.yaml`,
          n === 39 ? web : `include: [${n + 1}.yaml, ${n + 1}.yaml]`,
        ]),
      ),
      'more than 256 includes',
    ],
    [
      'an extends cycle',
      `${web}    extends: { file: a.yaml, service: a }`,
      { 'a.yaml': 'services: { a: { extends: { file: compose.yaml, service: web } } }' },
      'extend each other in a cycle',
    ],
    [
      'variables that multiply',
      web,
      { '.env': `A=a\n${'A=$A$A\n'.repeat(40)}` },
      'longer than 1 MiB',
    ],
    [
      '10,000 brackets',
      `x-a: ${'['.repeat(10_000)}${']'.repeat(10_000)}`,
      {},
      'nested more than 100',
    ],
    ['10,000 dashes', `x-a:\n  ${'- '.repeat(10_000)}a\n${web}`, {}, 'nested more than 100'],
    [
      'many written values',
      `x-a: [${'a,'.repeat(60_000)}]`,
      {},
      'more than 50,000 keys and values',
    ],
    ['many services', services(1001, ''), {}, 'more than 1000 services'],
    [
      '20,000 variables of 1 MB',
      web,
      {
        '.env': big,
        'a.env': lines(20_000, (n) => `V${n}=$BIG`),
        'compose.override.yaml': `${web}    env_file: a.env`,
      },
      tooLarge,
    ],
    ['a large variable in many keys', services(100, 'user: $BIG'), { '.env': big }, tooLarge],
    [
      'a large variable in many environments',
      services(100, 'environment: [BIG]'),
      { '.env': big },
      tooLarge,
    ],
    [
      'a long chain of variables in many services',
      services(100, 'user: $V'),
      { '.env': `V0=a\n${lines(20_000, (n) => `V${n + 1}=$V${n}`)}V=$V20000` },
      tooLarge,
    ],
    ['a fan-out of extends', base + services(900, 'extends: web').slice(10), {}, tooLarge],
    [
      'a fan-out of extends to a file',
      services(900, 'extends: { file: a.yaml, service: web }'),
      { 'a.yaml': base },
      tooLarge,
    ],
    ['a fan-out of env_file', services(900, 'env_file: a.env'), { 'a.env': big }, tooLarge],
    ['ranges of ports', `${web}    ports: [${'1-65535,'.repeat(1000)}]`, {}, tooLarge],
    ['a large file', web + '#'.repeat(1024 * 1024), {}, 'larger than 1 MiB'],
  ])('%s', (_, text, others, message) => {
    expect(errorsOf(text, others)[0]).toContain(message);
  });

  test('but a large real project is not', () => {
    const files = { 'a.env': lines(500, (n) => `# A setting.\nSETTING_${n}=some value`) };
    expect(errorsOf(services(70, 'env_file: a.env'), files)).toEqual([]);
  });

  test('after 200 errors', () => {
    expect(errorsOf(web + lines(1000, (n) => `    key${n}: 1`))).toHaveLength(200);
  });
});
