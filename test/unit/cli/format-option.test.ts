/** Shows that `--format` reaches the output of Shoal's own lists, from the command line. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test, vi } from 'vitest';

import { buildProgram } from '../../../cli/program.ts';

const time = '2026-01-01T07:00:00.123Z';
const volume = { Name: 'pg', Policy: 'exclusive', Services: ['db'], Copies: [] };
const image = { Tag: 'app:1', Platform: {}, Size: 1, PushedAt: time, Nodes: [], Services: [] };
const answers = {
  '/shoal/images': [
    { ...image, Current: true, ID: 'sha256:aa' },
    { ...image, Current: false, ID: 'sha256:bb' },
  ],
  '/shoal/registries': [{ Registry: 'ghcr.io', Username: 'ann', UpdatedAt: time }],
  '/shoal/risks': [{ ID: 'k:pg', Kind: 'k', Cause: 'c', Remedy: 'r' }],
  '/shoal/tokens': [{ ID: 't1', Name: 'ci', Role: 'admin', Kind: 'bearer', CreatedAt: time }],
  '/shoal/volumes': [volume],
  '/shoal/volumes/inspect': volume,
  '/shoal/volumes/snapshots': [
    { ID: '4f1c09ab00', Time: time, Node: 'n1', Size: 1, Content: 'files' },
  ],
};

async function shoal(...argv) {
  let text = '';
  const out = (more) => (text += more);
  const context = {
    api: { call: async ({ path }) => answers[path] },
    clock: { wallMs: () => Date.parse(time) },
    out,
  };
  const run = (_, body) => body(context, new AbortController().signal);
  const code = await buildProgram({ out, err: out, run }).run(argv);
  return { code, text };
}

test('every ls, ps and inspect takes --format', () => {
  const lacking = ({ name, options, commands }, path = name) => [
    ...(/^(ls|ps|inspect)$/.test(name) && !options.some(({ long }) => long === '--format')
      ? [path]
      : []),
    ...commands.flatMap((command) => lacking(command, `${path} ${command.name}`)),
  ];
  expect(lacking(buildProgram({}).describe())).toEqual([]);
});

test.each([
  ['image ls', '{{.Tag}} {{.ID}}{{if .Current}} now{{end}}', 'app:1 aa now\napp:1 bb\n'],
  [
    'registry ls',
    'json',
    '{"Registry":"ghcr.io","Updated":"2026-01-01T07:00:00Z","Username":"ann"}\n',
  ],
  ['risk ls', '{{.ID}} {{.Accepted}}', 'k:pg false\n'],
  ['token ls', 'table {{.ID}}\\t{{.Expires}}', 'ID        EXPIRES\nt1        never\n'],
  ['volume ls', 'table {{.Name}}\\t{{.LastBackup}}', 'NAME      LAST BACKUP\npg        -\n'],
  ['volume inspect pg', '{{json .Services}}', '["db"]\n'],
  ['volume snapshots pg', '{{.ID}} {{.Node}}', '4f1c09ab n1\n'],
])('%s --format %j', async (verb, format, text) => {
  expect(await shoal(...verb.split(' '), '--format', format)).toEqual({ code: 0, text });
});

test("only the default table marks an older image's tag", async () => {
  expect((await shoal('image', 'ls')).text).toMatch(
    /SERVICES\napp:1 +aa .*\napp:1 \(older\) +bb .*none +\n$/,
  );
});

test("only the default table marks the current context's name", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-contexts-'));
  vi.stubEnv('XDG_CONFIG_HOME', folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  expect((await shoal('context', 'ls')).text).toMatch(/LOGIN\ndefault \* +unix:\S+ +\n$/);
  expect((await shoal('context', 'ls', '--format', '{{.Name}} {{.Current}}')).text).toBe(
    'default true\n',
  );
});
