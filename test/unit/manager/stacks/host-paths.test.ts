// The plan asks the nodes about absolute paths.
import { expect, it } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const bind = (source, more = {}) => ({ type: 'bind', source, target: source, ...more });
const db = { volumes: [bind('/srv/a')] };
const both = { volumes: [bind('/srv/a'), bind('/srv/b')] };
const on = (node) => ({ deploy: { placement: { constraints: [`node.id==${node}`] } } });
const rigWith = (hostPaths) => Object.assign(new ReleasesRig(), { hostPaths });
const a = (content) => ({ '/srv/a': content });
const nodesOf = (rig) => [
  ...new Set(rig.view.tasksOfService(rig.named('db').id).map(({ nodeId }) => nodeId)),
];

it.each([
  ['the only data', { n2: a('x') }, db],
  [
    'data that is only read',
    { n2: a('x') },
    { volumes: [bind('/srv/a', { read_only: true })], scale: 2 },
  ],
  ['data beside an empty directory', { n1: a(''), n2: a('x') }, db],
  ['a prepared directory', { n2: a('') }, db],
  ['the copy that a constraint chooses', { n1: a('y'), n2: a('x') }, { ...db, ...on('n2') }],
  [
    'the equal copy that has the other path too',
    { n1: a('x'), n2: { ...a('x'), '/srv/b': 'y' } },
    both,
  ],
])('places a service at %s', async (_, paths, service) => {
  const rig = rigWith(paths);
  await rig.deploy({ busy: on('n2') });
  const { Plan, State } = await rig.deploy({ db: service });
  expect([State, Plan.Services[0].Node, nodesOf(rig)]).toEqual(['succeeded', 'n2', ['n2']]);
});

it.each([
  ['has different data on n1, n2', { n1: a('x'), n2: a('y') }, db],
  ['could not be compared on n1, n2', { n1: a(null), n2: a(null) }, db],
  ['(/srv/a on n1; /srv/b on n2)', { n1: a('x'), n2: { '/srv/b': 'y' } }, both],
  ['on n1, which the constraints exclude', { n1: a('x'), n2: a('') }, { ...db, ...on('n2') }],
  ['does not create it', {}, { volumes: [bind('/srv/a', { bind: { create_host_path: false } })] }],
  ['n2 cannot be asked about /srv/a (no session)', { n1: a('x'), n2: 'no session' }, db],
])('stops with "%s"', async (text, paths, service) => {
  const rig = rigWith(paths);
  await expect(rig.start({ db: service })).rejects.toThrow(text);
  expect(rig.view.services()).toEqual([]);
});

it('does not compare what the nodes have in /tmp', async () => {
  const rig = rigWith({ n1: { '/tmp': null }, n2: { '/tmp': 'y', ...a('x') } });
  await rig.deploy({ db: { volumes: [bind('/tmp'), bind('/srv/a')] } });
  expect(nodesOf(rig)).toEqual(['n2']);
});

it('avoids a silent node once the user has agreed', async () => {
  const rig = rigWith({ n1: 'no session' });
  await rig.deploy({ db }, { options: { Answers: ['paths/n1'] } });
  expect(nodesOf(rig)).toEqual(['n2']);
});

it('creates a path on the node that the plan has named, or not at all', async () => {
  const rig = rigWith({});
  const { HostPaths } = await rig.plan({ db });
  expect(HostPaths).toEqual([{ Path: '/srv/a', Node: 'n1', State: 'missing' }]);
  await rig.deploy({ busy: on('n1') }, { name: 'other' });
  rig.hostPaths = { n2: a('x') };
  await expect(rig.start({ db }, { options: { HostPaths } })).rejects.toThrow('plan it again');
  rig.hostPaths = {};
  await rig.deploy({ db }, { options: { HostPaths } });
  expect(nodesOf(rig)).toEqual(['n1']);
});

it('leaves a deployed service where it is', async () => {
  const rig = rigWith({ n2: a('x') });
  await rig.deploy({ db });
  rig.hostPaths = { n1: { ...a('y'), '/srv/b': 'y' } };
  await rig.deploy({ db: { ...db, image: 'db:2' } });
  expect([nodesOf(rig), rig.surveyed]).toEqual([['n2'], ['n1', 'n2']]);
  await expect(rig.start({ db: both })).rejects.toThrow('/srv/b on n1; its other data on n2');
});

it('asks no node for a caller who may not mount host paths', async () => {
  const rig = rigWith({ n2: a('x') });
  rig.caller.authorizeSpec = () => Promise.reject(new ShoalError('permissionDenied', 'no'));
  expect([(await rig.plan({ db })).HostPaths, rig.surveyed]).toEqual([undefined, []]);
});
