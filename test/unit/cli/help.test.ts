/** Shows what `shoal help` answers. No case reaches a daemon. */
import { expect, test } from 'vitest';

import { topics, topicText } from '../../../cli/commands/help/render/topics.ts';
import { buildProgram } from '../../../cli/program.ts';
import { knownLabels } from '../../../common/pure/labels/labels.ts';
import { questionKinds } from '../../../proto/http/plan-questions.ts';
import { problemKinds } from '../../../proto/http/problems.ts';
import { riskKinds } from '../../../proto/http/risks.ts';
import { explainWord } from '../../../cli/commands/help/render/look-up.ts';
import { readText } from '../../tidy/repository.ts';

async function shoal(line: string): Promise<{ code: number; out: string; err: string }> {
  const printed = { out: '', err: '' };
  const code = await buildProgram({
    out: (text) => (printed.out += text),
    err: (text) => (printed.err += text),
    run: () => Promise.reject(new Error('help asked a daemon')),
  }).run(line.split(' '));
  return { code, ...printed };
}

test("--help has the README's first sentence, and begins with deploying", async () => {
  const { out } = await shoal('--help');
  expect(out.split('\n')[2]).toBe(/^Shoal .*?\.(?=\s)/m.exec(readText('README.md'))?.[0]);
  expect(out).toMatch(/display help for command\n\nDeploying:\n {2}deploy /);
  const help = await shoal('help');
  expect(help.code).toBe(0);
  // `help` has built the whole tree, and so knows of more options.
  expect(help.out.replaceAll(/ \[options]| +/g, '')).toBe(out.replaceAll(/ \[options]| +/g, ''));
});

test.each(['deploy', 'secret', 'service create', 'volume repository set', 'service list'])(
  'help %s is the help of that command',
  async (command) => {
    expect(await shoal(`help ${command}`)).toEqual(await shoal(`${command} --help`));
  },
);

test('help defines each word that the concepts page has in bold', async () => {
  const words = readText('docs/start/concepts.md').match(/(?<=\*\*)\w[\w ]*(?=\*\*)/g);
  expect(words).toContain('published port');
  const all = (await shoal('help concepts')).out;
  for (const word of words) {
    const { code, out } = await shoal(`help ${word}`);
    const [definition] = out.split('\n\n');
    expect([code, definition]).toEqual([0, expect.stringContaining(word.replace(/s$/, ''))]);
    expect(all).toContain(definition);
  }
});

test('a concept precedes the command or the key of the same name', async () => {
  expect((await shoal('help stack')).out).toMatch(/^A stack is [^]*\nUsage: shoal stack /);
  expect((await shoal('help checkpoint')).out).toMatch(/^A checkpoint is [^]*checkpoint is a key/);
});

test.each(['postgres', 'major/db'])('help %s leads to the guide on upgrades', async (word) => {
  expect((await shoal(`help ${word}`)).out).toContain('docs/guides/postgres-upgrade.md');
});

test('help ignores the options and arguments after a command', async () => {
  expect(await shoal('help deploy --detach shop')).toEqual(await shoal('deploy --help'));
});

test.each([
  ['service-down', 'service-down is a problem with the severity critical'],
  ['node-down/node/x7', 'node-down is a problem with the severity warning'],
  ['Service Down', 'service-down is a problem'],
  ['volume no backup', 'volume-no-backup is a risk'],
  ['volume-no-backup:shop_data', 'hides it until the volume is removed'],
  ['mount/app//data', '"--yes" is not enough'],
  ['older-data', '"--yes" is not enough'],
  ['later-deploy', 'needs "--yes" or "--accept"'],
  ['route.rate_limit', 'Label: shoal.http.rate-limit'],
  ['x-shoal.route.rate-limit', 'rate_limit: 20/s'],
  ['shoal.http.rate-limit=5/s', 'route.rate_limit is a key'],
  ['shoal.http.admin.port', 'route.port is a key'],
  ['rate_limit', 'docs/guides/http-routes.md#passwords-and-rate-limits'],
  ['updates', 'look for newer images'],
  ['update', 'update.canary update.max_errors'],
  ['update', '"update" and "updates" are different features'],
  ['updates', '"update" and "updates" are different features'],
  ['keep', 'backup.keep logs.keep'],
  ['shoal.standby', 'is a label of a volume'],
  ['risks', 'few-managers'],
  ['rollback', 'shoal help stack rollback shoal help service rollback'],
  ['restart', 'shoal help compose restart'],
  ['restart', 'restart.lost is a key'],
  ['route tls', 'route.tls is a key'],
  ['services.web.x-shoal.route.redirect_from', 'site-rules.md#redirecting-www'],
  ['[--accept unset/DB_PASSWORD]', 'is a question'],
  ['--accept unset/DB_PASSWORD', 'is a question'],
  ['shoal stack rollback --data', 'Usage: shoal stack rollback'],
  ['--data-from', 'shoal help deploy'],
  ['route', 'run "shoal help x-shoal.route"'],
  ['x-shoal.route', 'route.host'],
  ['volume', 'run "shoal help volume/"'],
  ['volume/', 'volume/NAME is a question'],
])('help %s says: %s', async (word, text) => {
  const { code, out, err } = await shoal(`help ${word}`);
  expect({ code, err }).toEqual({ code: 0, err: '' });
  expect(out.replaceAll(/\s+/g, ' ')).toContain(text);
});

test.each([
  ['servce-down', 'service-down'],
  ['route.rate_limt', 'route.rate_limit'],
  ['ratelimit', 'route.rate_limit'],
  ['shoal.http.hots', 'shoal.http.host'],
  ['qourum', 'quorum'],
  ['depoly', 'deploy'],
  ['certificate', 'node-certificate, route-certificate'],
])('help %s suggests %s', async (word, names) => {
  const { code, out, err } = await shoal(`help ${word}`);
  expect({ code, out }).toEqual({ code: 2, out: '' });
  expect(err).toContain(`Did you mean ${names}`);
});

test.each(['zzzzzz', 'constructor', '/', '\u001B[2J', 'x'.repeat(100_000)])(
  'unknown word %# gets a printable error without a suggestion',
  async (word) => {
    const { code, err } = await shoal(`help ${word}`);
    expect(code).toBe(2);
    expect(err).toMatch(/^error: there is no command, [ -~\uFFFD]*\nFor a list/);
  },
);

test('every problem, risk, question and label has a page of its own', () => {
  const kinds = Object.keys({ ...problemKinds, ...riskKinds, ...questionKinds });
  const words = [...kinds, ...knownLabels.map(({ name }) => name)];
  expect(words.filter((word) => !explainWord(word)?.includes('Read more'))).toEqual([]);
});

test('no page has Markdown, or prose wider than 80 columns', () => {
  const lines = topics.flatMap((topic) => topicText(topic).split('\n'));
  expect(lines.filter((line) => /`|\]\(|^\S.{80}/.test(line))).toEqual([]);
});

test.each([
  ['logs -f web', '"shoal stack logs", "shoal compose logs" or "shoal service logs"?'],
  ['restart', 'Did you mean "shoal compose restart"?'],
  ['up -d', 'Did you mean "shoal compose up"?'],
  ['demote', 'Did you mean "shoal node demote"?'],
  ['servce', 'Did you mean service?'],
])('the unknown command %s gets a suggestion', async (line, suggestion) => {
  expect(await shoal(line)).toEqual({ code: 2, out: '', err: expect.stringContaining(suggestion) });
});
