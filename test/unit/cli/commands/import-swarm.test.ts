import { describe, expect, test } from 'vitest';

import { TwoClusters } from '../../../lib/cli/two-clusters.ts';

const volume = (Source, more = {}) => ({ Type: 'volume', Source, Target: '/data', ...more });

function addService(
  world,
  Name,
  hosts,
  { stack = 'shop', container = {}, task = {}, ...more } = {},
) {
  const spec = {
    Name,
    Labels: stack ? { 'com.docker.stack.namespace': stack } : {},
    Mode: { Replicated: { Replicas: hosts.length } },
    TaskTemplate: { ContainerSpec: { Image: 'app@sha256:1', ...container }, ...task },
    ...more,
  };
  return world.swarm.add('services', spec, hosts);
}

/** Either cluster would put these tasks on other nodes if it were free to choose. */
function shop() {
  const world = new TwoClusters();
  const Labels = { 'com.docker.stack.namespace': 'shop' };
  const network = world.swarm.add('networks', { Name: 'back', Driver: 'overlay', Labels });
  const config = world.swarm.add('configs', { Name: 'settings', Data: 'YQ==', Labels });
  const Networks = [{ Target: network.ID }];
  const db = addService(world, 'db', ['n2'], {
    container: {
      Mounts: [volume('data')],
      Configs: [{ ConfigID: config.ID, ConfigName: 'settings' }],
    },
    task: { Networks },
    EndpointSpec: {
      Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' }],
    },
  });
  addService(world, 'shard', ['n3', 'n1'], {
    container: { Mounts: [volume('shard{{.Task.Slot}}')] },
  });
  addService(world, 'cache', ['n2', 'n3'], { container: { Mounts: [volume('cache')] } });
  addService(world, 'agent', ['n1', 'n2', 'n3'], {
    container: { Mounts: [volume('logs')] },
    Mode: { Global: {} },
  });
  world.swarm.nodes[1].Spec.Labels = { disk: 'ssd' };
  const specs = () => world.swarm.services.map(({ Spec }) => Spec);
  const before = { running: world.swarm.running, copies: [...world.copies], specs: specs() };
  const expectIn = (side) => {
    const other = side === 'swarm' ? 'shoal' : 'swarm';
    expect([world[side].running, world[other].running]).toEqual([before.running, []]);
    expect([[...world.copies], world.overlaps]).toEqual([before.copies, []]);
    const constraints = world[side].services.flatMap(
      ({ Spec }) => Spec.TaskTemplate.Placement?.Constraints ?? [],
    );
    expect(constraints).toEqual([]);
    if (side === 'swarm') expect([specs(), world.shoal.services]).toEqual([before.specs, []]);
  };
  return { world, db, Networks, expectIn };
}

test('the plan lists what happens and what is not carried over, and changes nothing', async () => {
  const { world, Networks } = shop();
  const socket = { Type: 'bind', Source: '/var/run/docker.sock', Target: '/s' };
  const path = { Type: 'bind', Source: '/srv', Target: '/srv' };
  addService(world, 'proxy', ['n1'], {
    stack: '',
    container: { Image: 'proxy:1', Mounts: [socket, path, volume('')] },
    task: { Networks, Placement: { Constraints: ['node.id == swarmn1', 'node.role==manager'] } },
  });
  addService(world, 'migrate', [], { Mode: { ReplicatedJob: {} } });
  world.swarm.add('secrets', { Name: 'spare' });
  world.swarm.add('networks', { Name: 'lan', Driver: 'macvlan' });
  world.shoal.nodes[2].Spec.Role = 'worker';
  world.swarm.images.push({ Id: 'proxy%3A1', Config: { Volumes: { '/srv': {}, '/var/db': {} } } });
  world.copies.add('data@n1');
  const { text, code } = await world.run([], { plan: true });
  expect([code, world.writes]).toEqual([0, 0]);
  expect(text).toMatchInlineSnapshot(`
    "proxy:
      + network back
      + labels of node n2: disk
      + service proxy on n1
      ! network back is shared with shop, which cannot be reached over it until imported too
      ! service proxy gets Shoal's id of the node in "node.id == swarmn1": change it in your files too
      ! service proxy has "node.role==manager", and n3 is a worker in Shoal
      ! service proxy has an image without a digest. If no registry has it, other nodes get it with "shoal push --from n1 proxy:1"
      ! service proxy loses its anonymous volume at /data, as with any update
      ! service proxy loses its anonymous volume at /var/db, as with any update
      ! service proxy mounts the engine's socket, which does not show Shoal's services
      ! service proxy writes to /srv, and stays with that data only if you label it shoal.volumes.paths=/srv
    shop:
      + network back
      + config settings
      + labels of node n2: disk
      + volume data: adopted on n2
      + volume shard1: adopted on n3
      + volume shard2: adopted on n1
      + volume cache: each of n2, n3 keeps its own copy
      + volume logs: each of n1, n2, n3 keeps its own copy
      + service db on n2, with port 8080/tcp
      + service shard on n1, n3
      + service cache on n2, n3
      + service agent on n1, n2, n3
      ! job migrate is not carried over, because creating it would run it again
      ! network back is shared with proxy, which cannot be reached over it until imported too
      ! volume data also has data on n1, which is kept but not used
    Used by no service:
      + secret spare
      + labels of node n2: disk
      ! network lan has the driver macvlan: create a network of this name in Shoal first
    "
  `);
});

test('a stack moves onto the copies that it used, and is handed back onto them', async () => {
  const { world, db, expectIn } = shop();
  expect((await world.run(['shop'])).text).toContain('Every service has moved');
  expectIn('shoal');
  expect(Object.fromEntries(world.homes)).toEqual({ data: 'n2', shard1: 'n3', shard2: 'n1' });
  expect(db.Spec.EndpointSpec.Ports).toEqual([]);
  expect(world.shoal.nodes[1].Spec.Labels).toEqual({ disk: 'ssd' });
  expect(world.shoal.services[0].Spec.TaskTemplate).toMatchObject({
    Networks: [{ Target: 'back' }],
    ContainerSpec: { Configs: [{ ConfigID: world.shoal.configs[0].ID }] },
  });
  const { writes } = world;
  expect(await world.run(['shop'])).toEqual({ text: 'shop: already imported\n', code: 0 });
  expect(world.writes).toBe(writes);
  expect((await world.run(['shop'], { handBack: true })).code).toBe(0);
  expectIn('swarm');
  expect([world.shoal.configs, world.shoal.networks]).toEqual([[], []]);
});

test("Shoal's service gets the port that the swarm assigned, and its own id of a node", async () => {
  const world = new TwoClusters();
  const port = { Protocol: 'tcp', TargetPort: 80, PublishMode: 'ingress' };
  const web = addService(world, 'web', ['n2'], {
    task: { Placement: { Constraints: ['node.id==swarmn2'] } },
    EndpointSpec: { Ports: [port] },
  });
  web.Endpoint = { Ports: [{ ...port, PublishedPort: 30_007 }] };
  expect((await world.run(['shop'])).code).toBe(0);
  expect(world.shoal.services[0].Spec).toMatchObject({
    TaskTemplate: { Placement: { Constraints: ['node.id==shoaln2'] } },
    EndpointSpec: web.Endpoint,
  });
});

test.each([
  ['an import', {}, 'shoal'],
  ['a hand-back', { handBack: true }, 'swarm'],
])('%s continues after an interruption at any change', async (_, flags, side) => {
  let count = 1;
  for (; ; count += 1) {
    const { world, expectIn } = shop();
    if (flags.handBack) await world.run(['shop']);
    const last = world.writes + count;
    world.afterWrite = (controller) => world.writes === last && controller.abort();
    if ((await world.run(['shop'], flags)).code === 0) break;
    expect((await world.run(['shop'], flags)).code).toBe(0);
    expectIn(side);
  }
  expect(count).toBeGreaterThan(15);
});

test('a continued import does not return to the copy that a move in Shoal has left behind', async () => {
  const { world } = shop();
  world.afterWrite = (controller) => world.shoal.services.length === 4 && controller.abort();
  await world.run(['shop']);
  world.afterWrite = () => {};
  world.homes.set('data', 'n3');
  const { text } = await world.run(['shop']);
  expect(world.homes.get('data')).toBe('n3');
  expect(text).toContain('first run "shoal volume move data n2"');
});

test('a hand-back stops a service whose slots the swarm has swapped, and then starts it again', async () => {
  const { world, expectIn } = shop();
  await world.run(['shop']);
  world.afterWrite = () => {
    const [first, second] = world.swarm.tasks.filter(({ name }) => name.startsWith('shard'));
    if (second !== undefined) Object.assign(first, { NodeID: second.NodeID });
  };
  expect((await world.run(['shop'], { handBack: true })).text).toContain(
    'service shard was stopped',
  );
  world.afterWrite = () => {};
  expect((await world.run(['shop'], { handBack: true })).code).toBe(0);
  expectIn('swarm');
});

describe('a failed import', () => {
  test('hands a stack back that does not come up', async () => {
    const { world, expectIn } = shop();
    world.shoal.failure = 'No such image';
    const { text, code } = await world.run(['shop']);
    expect(text).toContain('service db has 0 of 1 tasks running, and none on n2: No such image');
    expect(code).toBe(3);
    expectIn('swarm');
  });

  test('starts nothing in Shoal while a node has not confirmed the stop', async () => {
    const { world, db } = shop();
    world.afterWrite = () => {
      if (db.Spec.Mode.Replicated.Replicas === 0) world.swarm.nodes[1].Status.State = 'down';
    };
    const { text } = await world.run(['shop']);
    expect(text).toContain('tasks on n2 have not stopped');
    expect([world.shoal.services, world.homes.size]).toEqual([[], 0]);
  });

  test('leaves a service alone whose task has moved since the record was made', async () => {
    const { world } = shop();
    world.afterWrite = () => {
      if (world.swarm.configs.length === 2) world.swarm.tasks[0].NodeID = 'swarmn3';
    };
    const { text, code } = await world.run(['shop']);
    expect(text).toContain('service db has changed or moved in the swarm');
    expect([code, world.swarm.tasks[0].DesiredState, world.shoal.services]).toEqual([
      3,
      'running',
      [],
    ]);
  });
});

test.each([
  ['may still run on n1, which is down', ({ swarm }) => (swarm.nodes[0].Status.State = 'down')],
  ['db needs n2, which is down in Shoal', ({ shoal }) => (shoal.nodes[1].Status.State = 'down')],
  ['db may have data on n2, which has not joined', ({ shoal }) => shoal.nodes.splice(1, 1)],
  ['availability in Shoal is drain', ({ shoal }) => (shoal.nodes[1].Spec.Availability = 'drain')],
  ['not known where its data is', ({ swarm }) => (swarm.tasks[0].Status.State = 'failed')],
  ['db is being updated', (_, db) => (db.UpdateStatus = { State: 'updating' })],
  [
    'db exists in Shoal already',
    ({ shoal }) => shoal.add('services', { Name: 'DB', TaskTemplate: {} }),
  ],
  [
    'publishes port 8080/tcp, which web has',
    ({ shoal }, db) =>
      (shoal.add('services', { Name: 'web', TaskTemplate: {} }).Endpoint = db.Spec.EndpointSpec),
  ],
  [
    'config settings exists in Shoal',
    ({ shoal }) => shoal.add('configs', { Name: 'settings', Data: 'Yg==' }),
  ],
  ['network back has IPv6', ({ swarm }) => (swarm.networks[0].EnableIPv6 = true)],
  ['PluginSpec is not supported', (_, db) => (db.Spec.TaskTemplate.PluginSpec = { Name: 'p' })],
  [
    'volume data is also mounted by dump',
    (world) =>
      addService(world, 'dump', ['n2'], {
        stack: 'tools',
        container: { Mounts: [volume('data')] },
      }),
  ],
  [
    'volume data is in use on n1, n2',
    (world) => addService(world, 'b', ['n1'], { container: { Mounts: [volume('data')] } }),
  ],
  [
    'contains an id of the swarm',
    (world) => addService(world, 'b', ['n1'], { container: { Mounts: [volume('v{{.Node.ID}}')] } }),
  ],
  [
    'only some slots share a node',
    (world) =>
      addService(world, 'b', ['n1', 'n1', 'n2'], {
        container: { Mounts: [volume('v{{.Task.Slot}}')] },
      }),
  ],
  [
    'b writes to a path for each slot',
    (world) =>
      addService(world, 'b', ['n3', 'n1'], {
        container: { Mounts: [volume('/srv/{{.Task.Slot}}', { Type: 'bind' })] },
      }),
  ],
  [
    'b has a volume for each slot, and a slot could start on another node',
    (world) =>
      addService(world, 'b', ['n3', 'n1'], {
        Labels: { 'com.docker.stack.namespace': 'shop', 'shoal.volumes': 'per-node' },
        container: { Mounts: [volume('v{{.Task.Slot}}')] },
      }),
  ],
  [
    'b may have data on n1, which has not joined',
    (world) => {
      const DriverConfig = { Options: { type: 'none', o: 'bind', device: '/srv/pg' } };
      const Mounts = [volume('pg', { VolumeOptions: { DriverConfig } })];
      addService(world, 'b', ['n1'], { container: { Mounts } });
      world.shoal.nodes.shift();
    },
  ],
  [
    'job once has not ended',
    (world) => addService(world, 'once', ['n1'], { Mode: { ReplicatedJob: {} } }),
  ],
  [
    'run "shoal node promote n2"',
    ({ shoal }, db) => {
      shoal.nodes[1].Spec.Role = 'worker';
      db.Spec.TaskTemplate.Placement = { Constraints: ['node.role == manager'] };
    },
  ],
  [
    'secret key has a driver or is a template',
    ({ swarm }, db) => {
      const { ID } = swarm.add('secrets', { Name: 'key', Templating: { Name: 'golang' } });
      db.Spec.TaskTemplate.ContainerSpec.Secrets = [{ SecretID: ID, SecretName: 'key' }];
    },
  ],
])('an import changes nothing: %s', async (message, arrange) => {
  const { world, db } = shop();
  arrange(world, db);
  const { text, code } = await world.run(['shop']);
  expect(
    text
      .split('\n')
      .filter((line) => line.startsWith('  x '))
      .join('\n'),
  ).toContain(message);
  expect([code, world.writes]).toEqual([1, 0]);
});

test('an unknown name is answered with the known ones', async () => {
  expect((await shop().world.run(['db'])).text).toMatch(/has no stack db.*It has: shop$/);
});

test.each([
  ['volume data has moved to n3', (world) => world.homes.set('data', 'n3')],
  [
    'cache now runs on n1',
    ({ shoal }) => (shoal.tasks.find(({ name }) => name === 'cache.1@n2').NodeID = 'shoaln1'),
  ],
  ['db may still run on n2, which is down', ({ shoal }) => (shoal.nodes[1].Status.State = 'down')],
  ['not an active node of the swarm', ({ swarm }) => (swarm.nodes[1].Spec.Availability = 'drain')],
  ['db was removed from the swarm', ({ swarm }) => swarm.services.shift()],
  [
    'new was added in Shoal',
    ({ shoal }) =>
      shoal.add('services', { ...shoal.services[0].Spec, Name: 'new', TaskTemplate: {} }),
  ],
])('a hand-back changes nothing: %s', async (message, arrange) => {
  const { world } = shop();
  await world.run(['shop']);
  const { writes } = world;
  arrange(world);
  const { text, code } = await world.run(['shop'], { handBack: true });
  expect(text).toContain(message);
  expect([code, world.writes]).toEqual([1, writes]);
});

test.each([0, 3000])('an import outlasts a restart of Shoal after %d ms', async (afterMs) => {
  const { world, expectIn } = shop();
  world.shoal.outage = { fromMs: world.nowMs + afterMs, toMs: world.nowMs + 20_000 };
  expect(await world.run(['shop'])).toMatchObject({
    code: 0,
    text: expect.stringContaining('waiting for the daemon'),
  });
  expectIn('shoal');
});

test('a hand-back names the per-node data that it leaves behind', async () => {
  const { world } = shop();
  await world.run(['shop']);
  world.copies.add('cache@n1');
  const { text } = await world.run(['shop'], { handBack: true, plan: true });
  expect(text.match(/WARNING.*/g)).toEqual([
    'WARNING: The volume cache also has data on n1, which service cache will not see in the swarm.',
  ]);
});
