import { expect, it } from 'vitest';
import { isSameRemote, plainRemote } from '../../../../common/pure/stacks/git-remote.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { renderReleases } from '../../../../cli/commands/stacks/render/stacks.ts';

const services = { db: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] } };
const wiki = { Remote: 'https://me:token@git.test/acme/wiki.git', Path: 'docker', Commit: 'abc1' };
const crm = { ...wiki, Remote: 'git@git.test:acme/crm' };
const from = (Origin, NamedByFolder = true) => ({
  volumes: { data: { name: 'shop_data' } },
  options: { Origin, NamedByFolder },
});
const asks = async (rig, more) =>
  (await rig.plan(services, more)).Questions.some(({ ID }) => ID === 'origin');

it.each([
  'git@git.test:acme/wiki.git',
  'ssh://git@git.test:2222/acme/wiki.git/',
  'https://me:p@ss/w#rd@git.test/acme/wiki?token=1',
  'https://git.test/acme/wiki?user=me@acme.test&token=1',
  'git.test/acme/wiki',
])('drops everything but the host and path of %s', (url) => {
  expect(plainRemote(url)).toBe('git.test/acme/wiki');
});

it.each([
  ['git@ssh.dev.azure.com:v3/acme/it/wiki', 'https://acme@dev.azure.com/acme/it/_git/wiki'],
  ['ssh://git@git.test:7999/it/wiki.git', 'https://git.test/scm/IT/wiki.git'],
  ['git@git.test-work:acme/wiki.git', 'https://git.test/acme/wiki'],
  ['work:acme/wiki.git', 'https://git.test/acme/wiki'],
])('takes %s for %s', (ssh, https) => {
  expect(isSameRemote(plainRemote(ssh), plainRemote(https))).toBe(true);
});

it.each([
  ['work/acme/crm', 'git.test/acme/wiki'],
  ['other.test/acme/wiki', 'git.test/acme/wiki'],
  ['one/srv/app', 'two/srv/app'],
  ['/acme/wiki', 'git.test/acme/wiki'],
])('tells %s from %s', (one, other) => {
  expect(isSameRemote(one, other)).toBe(false);
});

it('asks before another origin takes over the stack or the volumes that it has left', async () => {
  const rig = new ReleasesRig();
  expect((await rig.deploy(services, from(wiki))).Origin).toEqual({
    ...wiki,
    Remote: 'git.test/acme/wiki',
  });
  await expect(rig.start(services, from(crm))).rejects.toThrow(
    /acme\/wiki \(folder docker\).*acme\/crm .*-p NAME/,
  );
  expect(await asks(rig, from({ ...wiki, Path: 'old/docker' }))).toBe(true);
  expect(await asks(rig, from({ ...wiki, Remote: 'git@git.test:acme/wiki' }))).toBe(false);
  expect(await asks(rig, from(crm, false))).toBe(false);
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.run(120_000);
  expect(await asks(rig, from(crm))).toBe(true);
});

it('records the origin in an unchanged deploy, and keeps it when a deploy has none', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(services, from(undefined));
  const { Plan } = await rig.deploy(services, from(wiki));
  expect([Plan.Unchanged, rig.started]).toEqual([true, ['db db:1']]);
  await rig.deploy({ ...services, web: {} }, from(undefined));
  await rig.deploy(services, from({ ...wiki, Remote: '' }));
  expect((await rig.api.stacks.get(context, 'shop')).Origin).toEqual({
    Remote: 'git.test/acme/wiki',
    Path: 'docker',
  });
});

it('remembers uncommitted changes for a release, and the notes of the last deploy', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(
    { web: {} },
    { options: { Origin: { ...wiki, Dirty: true }, NoteDigests: ['a'] } },
  );
  await rig.deploy({ app: {} }, { options: { Origin: wiki, NoteDigests: ['b', 'c'.repeat(17)] } });
  const { Releases, NoteDigests, Origin } = await rig.api.stacks.get(context, 'shop');
  expect([NoteDigests, Origin.Dirty]).toEqual([['b'], undefined]);
  expect(renderReleases(Releases, { nowMs: 0 }).match(/abc1\S*/g)).toEqual(['abc1', 'abc1-dirty']);
  expect(renderReleases(Releases, { nowMs: 0, format: '{{.Commit}}' })).toBe('abc1\nabc1\n');
});
