// What a deploy stores about DNS names, and what the nodes get.
import { expect, test } from 'vitest';

import { projectDisk } from '../../../../cli/commands/stacks/platform/project-disk.ts';
import { prepareProject } from '../../../../cli/commands/stacks/project.ts';
import { overlaySetOf } from '../../../../manager/agents/dispatcher/overlay-set.ts';
import { declaredNames } from '../../../../manager/stacks/release/rules/reserved-names.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { loadSample } from '../../../lib/cli/compose-projects.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';

const linked = {
  db: {},
  testdb: {},
  web: { links: ['db:store'] },
  tests: { links: ['testdb:Store', 'web'], external_links: ['blog_redis:cache'] },
};
const setOf = (rig, name) => overlaySetOf(rig.view, rig.named(name).id);
const linksOf = (rig, name) => Object.fromEntries(setOf(rig, name).members[0].links);
const namesOf = (rig) => declaredNames(rig.view.row(Table.stacks, 'shop'));

function upgraded(levelMax = newestLevel) {
  const rig = new ReleasesRig();
  rig.nodeDescription('n1', { levelMax: newestLevel });
  rig.nodeDescription('n2', { levelMax });
  return rig;
}

test('a project declares the names of the services of all profiles', () => {
  const text = `name: shop
services:
  web: { image: web, networks: [default] }
  redis:
    { image: redis, profiles: [dev], container_name: kv, hostname: box, networks: { default: { aliases: [cache] } } }`;
  const { project } = loadSample({ files: { 'compose.yaml': text } });
  const { Names } = prepareProject(project, projectDisk, {}).request;
  expect(Names).toEqual(['web', 'shop-web-1', 'redis', 'kv', 'cache', 'box']);
});

test('a deploy replaces the names, also an unchanged or a failed one, and a one-off adds to them', async () => {
  const rig = new ReleasesRig();
  const deploy = (image, Names, more = {}) =>
    rig.deploy({ web: { image } }, { options: { Names, ...more } });
  await deploy('web:crash', ['web', 'Redis']);
  expect(namesOf(rig)).toEqual(['redis', 'web']);
  await deploy('web:1', ['web', 'redis']);
  expect((await deploy('web:1', ['web', 'mq'])).Plan.Unchanged).toBe(true);
  expect(namesOf(rig)).toEqual(['mq', 'web']);
  await deploy('web:2', ['web', 'tool'], { ForOneOff: true });
  await rig.rollBack();
  expect(namesOf(rig)).toEqual(['mq', 'tool', 'web']);
});

test('a cluster of level 7 protects the names that Shoal 0.7.0 records', async () => {
  const rig = new ReleasesRig({ level: 7 });
  await rig.deploy(
    { web: {}, Redis: { image: 'redis:1' } },
    { options: { Names: ['web', 'Redis', 'cache'] } },
  );
  expect(namesOf(rig)).toEqual(['web', 'redis']);
});

test("an alias of a link belongs to the linking service's tasks", async () => {
  const rig = upgraded();
  await rig.deploy(linked);
  expect(linksOf(rig, 'web')).toEqual({ store: 'shop_db' });
  expect(linksOf(rig, 'tests')).toEqual({ store: 'shop_testdb', cache: 'blog_redis' });
  expect(setOf(rig, 'db').networks[0].names).toEqual(['shop_db', 'db', 'shop-db-1']);
});

test('a target keeps an alias that it declares itself, or that an older node needs', async () => {
  const rig = upgraded();
  await rig.deploy({ ...linked, db: { networks: { default: { aliases: ['store'] } } } });
  expect(setOf(rig, 'db').networks[0].names).toContain('store');
  const mixed = upgraded(7);
  await mixed.deploy(linked);
  expect(setOf(mixed, 'db').networks[0].names).toContain('store');
});

test('the targets of links that Shoal 0.7.0 has deployed keep running', async () => {
  const rig = upgraded();
  const { Services } = requestOf(linked);
  for (const one of Services) {
    delete one.LinkAliases;
    delete one.Spec.TaskTemplate.ContainerSpec.Labels['shoal.dns.links'];
  }
  await rig.deploy(linked, { options: { Services } });
  expect(setOf(rig, 'db').networks[0].names).toContain('store');
  const { Plan } = await rig.deploy(linked);
  const changed = Plan.Services.filter(({ Action }) => Action !== 'unchanged');
  expect(changed.map(({ Name }) => Name).toSorted()).toEqual(['tests', 'web']);
  expect(linksOf(rig, 'web')).toEqual({ store: 'shop_db' });
});
