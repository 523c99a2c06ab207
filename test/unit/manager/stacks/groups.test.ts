import { describe, expect, it } from 'vitest';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { groupFindings } from '../../../../manager/reports/problems/groups.ts';
import { deleteFacetOp, homeOf } from '../../../../manager/store/ops.ts';
import { isLive, isPlaced } from '../../../../manager/store/task-state.ts';
import { activeOperation, setHome } from '../../../../manager/volumes/rules/changes.ts';
import { groupsAmong } from '../../../../manager/volumes/rules/groups/groups.ts';
import { hasOtherNode } from '../../../../manager/lifecycle/in-place.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { Impairment, newVolumeInventory, NodeState, Table } from '../../../../proto/gen/objects.ts';
import { newPlatform, NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';
import { keepVolumesLabel } from '../../../../common/pure/labels/labels.ts';
import { dataPlaceOf } from '../../../../manager/reports/explain/data-place.ts';
import { whyNeverMoved } from '../../../../manager/lifecycle/overlap.ts';
import { standardDeciders } from '../../../../manager/deciders.ts';

const socket = { type: 'bind', source: '/srv/docker.sock', target: '/var/run/docker.sock' };
const mount = (source) => ({
  type: source.startsWith('/') ? 'bind' : 'volume',
  source,
  target: '/data',
});
const traefik = {
  command: ['--providers.docker.exposedByDefault=false'],
  volumes: [socket],
  restart: 'always',
};
const site = { labels: { 'traefik.enable': 'true' }, restart: 'always' };
const storing = (source, base = site) => ({
  ...base,
  volumes: [...(base.volumes ?? []), mount(source)],
});
const on = (node, service) => ({
  ...service,
  deploy: { placement: { constraints: [`node.id==${node}`] } },
});
const reserving = (memory) => ({ ...site, deploy: { resources: { reservations: { memory } } } });
const volumes = { a: { name: 'shop_a' }, b: { name: 'shop_b' } };
const project = { traefik, a: storing('a'), b: storing('b'), web: { ...site, scale: 2 } };
const asOlderCli = (all) => all.map((one) => ({ ...one, Group: undefined }));
const only = (name) => (all) => all.filter(({ Name }) => Name === name);
const textOf = (notes) =>
  notes.map(({ Service = '', Message }) => `${Service}: ${Message}`).join('\n');

class Rig extends ReleasesRig {
  constructor() {
    super();
    const platform = newPlatform({ os: 'linux', architecture: 'x86_64' });
    this.node('n3', { description: { platform, volumes: newVolumeInventory() } });
    for (const id of ['n1', 'n2', 'n3']) this.nodeDescription(id, { memoryBytes: 2 ** 30 });
  }

  project(services, { edit = (all) => all, ...more }) {
    const request = requestOf(services, { volumes, ...more });
    return readProject(
      new JsonFields({ ...request, Services: edit(request.Services) }),
      ({ message }) => message,
    );
  }

  async up(services, more = {}) {
    const start = await this.api.stacks.deploy(
      this.caller,
      more.name ?? 'shop',
      this.project(services, more),
      {},
    );
    const { Plan, State = 'succeeded' } = await this.finish(start);
    expect(State).toBe('succeeded');
    return Plan;
  }

  live(...names) {
    return [...this.view.tasks()].filter(
      (task) =>
        isLive(task) &&
        (names.length === 0 || names.includes(task.revision.spec.name.split('_')[1])),
    );
  }

  /** The nodes of the services, by default of all. */
  where(...names) {
    return [
      ...new Set(this.live(...names).map((task) => (isPlaced(task) ? task.nodeId : 'pending'))),
    ]
      .toSorted()
      .join(' ');
  }

  ids(...names) {
    return this.live(...names).map(({ id }) => id);
  }

  async setStopped(name, isStopped) {
    const { id, current } = this.named(name);
    const labels = new Map([...current.spec.labels, ['shoal.stopped', String(isStopped)]]);
    const spec = { ...current.spec, labels, group: undefined };
    await this.api.updateService(this.caller.context, id, current.version, spec);
    this.run(1000);
  }

  drain(id, availability = NodeAvailability.drain) {
    this.nodeSpec(id, { availability });
    this.run(1000);
  }

  /** Commits the moves in progress, and returns their volumes. */
  commitMoves() {
    const rows = this.view.rows(Table.volumes).filter((row) => activeOperation(row));
    const ops = rows.flatMap(({ id, operation }) => [
      setHome(this.view, id, this.view.node(operation.toNodeId), this.fixture.wallMs),
      deleteFacetOp({ ...homeOf.volumeOperation, key: id }),
    ]);
    this.fixture.change({ ops });
    this.run(1000);
    return rows.map(({ id }) => id);
  }

  async move(name, nodeRef) {
    await this.api.volumeMoves.begin(this.caller.context, { name, nodeRef, overwrite: false });
    return this.commitMoves();
  }

  problems() {
    const steps = groupFindings({ view: this.view });
    let step = steps.next();
    while (!step.done) step = steps.next();
    return step.value.map(({ cause, remedy }) => `${cause}: ${remedy}`);
  }
}

async function deployed(services = project, more = {}) {
  const rig = new Rig();
  return { rig, plan: await rig.up(services, more) };
}

describe('the first node of a group', () => {
  it('is named by the plan, and other services spread', async () => {
    const services = { ...project, worker: { scale: 3 } };
    const { rig, plan } = await deployed(services);
    const Reasons = ['traefik routes only to the containers on the node of its Docker socket'];
    expect(plan.Groups).toEqual([
      { Services: ['a', 'b', 'traefik', 'web'], Node: rig.where(...Object.keys(project)), Reasons },
    ]);
    expect(rig.where('worker')).toBe('n1 n2 n3');
    expect((await rig.up(services)).Unchanged).toBe(true);
  });

  it('suits a member that is released last', async () => {
    const depends_on = { a: { condition: 'service_started' } };
    const { rig } = await deployed({ ...project, traefik: on('n3', { ...traefik, depends_on }) });
    expect(rig.where()).toBe('n3');
  });

  it("has a member's host path", async () => {
    const rig = new Rig();
    rig.hostPaths = { n2: { '/srv/media': 'films' } };
    await rig.up({ ...project, media: storing('/srv/media'), fresh: storing('/srv/fresh') });
    expect(rig.where()).toBe('n2');
  });

  it('has room for all, or the plan fails', async () => {
    const rig = new Rig();
    const services = { traefik, a: reserving('700m'), b: reserving('700m') };
    expect(textOf((await rig.plan(services)).Errors)).toMatch(
      /does not fit on n1 with its placement group.*to none/,
    );
    rig.nodeDescription('n2', { memoryBytes: 2 ** 31 });
    await rig.up(services);
    expect(rig.where()).toBe('n2');
  });

  it('suits the members that a partial release or a one-off lacks', async () => {
    const rig = new Rig();
    const services = { ...project, traefik: on('n3', traefik) };
    const oneOff = rig.project(services, { edit: only('a'), options: { OneOff: {} } });
    await rig.api.stacks.createOneOff(rig.caller, 'shop', oneOff, {});
    rig.run();
    await rig.up(services, { edit: only('b') });
    await rig.up(services);
    expect(rig.where()).toBe('n3');
  });

  it('has the volume that binds a device', async () => {
    const rig = new Rig();
    rig.nodeDescription('n3', { volumes: newVolumeInventory({ hostPathVolumes: ['disk'] }) });
    const disk = { name: 'disk', driver_opts: { o: 'bind', device: '/srv/disk' } };
    await rig.up({ ...project, media: storing('disk') }, { volumes: { ...volumes, disk } });
    expect(rig.where()).toBe('n3');
  });

  it('is healthy, if the group has a choice', async () => {
    const rig = new Rig();
    rig.nodeDescription('n1', { impairment: Impairment.diskSlow });
    await rig.up({ traefik, web: site });
    expect(rig.where()).toBe('n2');
  });

  it('changes if an impaired one has not started the group', async () => {
    const { rig } = await deployed({ traefik, web: site });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.converge(standardDeciders());
    expect(rig.where()).toBe('n2');
    rig.nodeDescription('n2', { impairment: Impairment.diskStalled });
    rig.converge(standardDeciders());
    expect(rig.where()).toBe('n3');
  });

  it('has the data that a removed stack has left', async () => {
    const { rig } = await deployed({ traefik, a: on('n2', project.a) });
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run(5000);
    await rig.up(project, { edit: only('b') });
    await rig.up(project);
    expect(rig.where()).toBe('n2');
  });
});

describe('a running group', () => {
  it('stays together through updates, stops, crash loops and rebalances', async () => {
    const { rig } = await deployed({ traefik, web: site });
    await rig.up({ traefik, web: { ...site, image: 'web:2', scale: 3 } });
    for (const isStopped of [true, false]) await rig.setStopped('web', isStopped);
    expect([rig.where(), rig.live().length]).toEqual(['n1', 4]);
    expect(hasOtherNode(rig.view, rig.live('web')[0])).toBe(false);
    expect(whyNeverMoved(rig.view, rig.named('web'))).toBe('placement group');
  });

  it.for(['move', 'drain'])('takes stopped members along in a %s, and starts none', async (how) => {
    const rig = new Rig();
    await rig.up(project);
    for (const name of ['b', 'web']) await rig.setStopped(name, true);
    expect(rig.ids('b', 'web')).toHaveLength(3);
    const before = new Set([...rig.view.tasks()].map(({ id }) => id));
    if (how === 'drain') rig.drain('n1');
    const moved = how === 'drain' ? rig.commitMoves() : await rig.move('shop_a', 'n2');
    expect(moved).toEqual(['shop_a', 'shop_b']);
    rig.run(90_000);
    if (how === 'move') expect(rig.where('web')).toBe('n1');
    const stopped = ['b', 'web'].flatMap((name) => rig.view.tasksOfService(rig.named(name).id));
    expect(stopped.map(({ id }) => id).filter((id) => !before.has(id))).toEqual([]);
    expect(rig.problems()).toEqual([]);
    for (const name of ['b', 'web']) await rig.setStopped(name, false);
    rig.run(90_000);
    expect([rig.where(), rig.live().length]).toEqual(['n2', 5]);
  });

  it('keeps its tasks through a pause of its node', async () => {
    const single = { ...site, deploy: { labels: { 'shoal.drain': 'stop-first' } } };
    const { rig } = await deployed({ traefik, web: site, single });
    const before = rig.ids();
    rig.nodeState('n1', NodeState.nodeDown, true);
    rig.run(10_000);
    expect([rig.where('web'), rig.where('single')]).toEqual(['n1 n2', 'n1']);
    rig.nodeState('n1', NodeState.nodeReady);
    rig.run(60_000);
    expect(rig.ids()).toEqual(before);
  });

  it('runs on a drained node until its volumes have moved', async () => {
    const { rig } = await deployed();
    const before = rig.ids();
    rig.drain('n1');
    rig.run(90_000);
    expect(rig.ids()).toEqual(before);
    expect(rig.commitMoves()).toEqual(['shop_a', 'shop_b']);
    expect([rig.where(), rig.live().length]).toEqual(['n2', 5]);
  });

  it('stops on a node that is drained with its volumes, and explains that', async () => {
    const { rig } = await deployed({ traefik: storing('a', traefik), web: site });
    rig.nodeSpec('n1', { labels: new Map([[keepVolumesLabel, 'true']]) });
    rig.drain('n1');
    rig.run(90_000);
    expect(rig.where()).toBe('pending');
    expect(dataPlaceOf(rig.view, rig.live('web')[0]).home).toBe(
      'n1, the node of its placement group',
    );
    rig.drain('n1', NodeAvailability.active);
    expect([rig.where(), rig.running().length]).toEqual(['n1', 2]);
  });

  it('follows the move of one volume', async () => {
    const { rig } = await deployed();
    expect(await rig.move('shop_a', 'n3')).toEqual(['shop_a', 'shop_b']);
    expect([rig.where(), rig.live().length]).toEqual(['n3', 5]);
  });

  it('refuses a move that a member cannot follow', async () => {
    const { rig } = await deployed({ ...project, web: on('n1', site) });
    await expect(rig.move('shop_a', 'n3')).rejects.toThrow(
      /group cannot follow.*constraints.*shop_web/,
    );
  });

  it('leaves a lost and a drained node together if it has no data', async () => {
    const { rig } = await deployed({ traefik, web: project.web, blog: site });
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    expect(rig.where()).toBe('n2');
    rig.drain('n2');
    expect([rig.where(), rig.live().length]).toEqual(['n3', 4]);
  });

  it("waits for a lost node that has its proxy's data", async () => {
    const { rig } = await deployed({ traefik: storing('a', traefik), web: site });
    const before = rig.ids();
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(60_000);
    expect(rig.ids()).toEqual(before);
  });

  it('serves its other sites while the data of one is unavailable, and returns to it', async () => {
    const { rig } = await deployed();
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(1000);
    expect([rig.where('a', 'b'), rig.where('traefik', 'web')]).toEqual(['n1', 'n2']);
    rig.nodeState('n1', NodeState.nodeReady);
    rig.run(1000);
    expect([rig.where(), rig.live().length]).toEqual(['n1', 5]);
  });

  it('leaves behind a site that a drain cannot move, and reports that', async () => {
    const { rig } = await deployed({ ...project, media: storing('/srv/media') });
    rig.drain('n1');
    expect(rig.commitMoves()).toEqual(['shop_a', 'shop_b']);
    expect([rig.where(...Object.keys(project)), rig.where('media')]).toEqual(['n2', 'pending']);
    rig.drain('n1', NodeAvailability.active);
    expect(rig.problems()).toEqual([
      expect.stringContaining('shop_media is apart from shop_traefik on n2'),
    ]);
    await rig.move('shop_a', 'n1');
    expect(rig.where()).toBe('n1');
  });

  it("moves no other member's data for the constraint of one", async () => {
    const services = { traefik: storing('a', traefik), b: project.b };
    const { rig } = await deployed(services);
    const { Plan } = await rig.start({ ...services, b: on('n3', project.b) }, { volumes });
    expect(textOf(Plan.Warnings)).toContain(
      'b: it is apart from shop_traefik on n1, because its constraints',
    );
    rig.run(1000);
    expect(rig.commitMoves()).toEqual(['shop_b']);
  });
});

describe('services that ran apart', () => {
  it('restart only if they move, and no job runs again', async () => {
    const depends_on = { migrate: { condition: 'service_completed_successfully' } };
    const services = {
      traefik,
      a: { ...project.a, depends_on },
      web: { ...site, scale: 3 },
      migrate: { labels: site.labels },
    };
    const { rig } = await deployed(services, { edit: asOlderCli });
    const home = rig.where('a');
    const strays = rig.live().filter(({ nodeId }) => nodeId !== home);
    rig.started.length = 0;
    expect(textOf((await rig.up(services)).Warnings)).toContain(`web: it moves to ${home}`);
    expect([rig.where(), rig.started.length]).toEqual([home, strays.length]);
    expect((await rig.up(services, { edit: asOlderCli })).Unchanged).toBe(true);
  });

  it('keep their data where it is until the user moves it', async () => {
    const services = { traefik: storing('a', traefik), b: project.b };
    const { rig } = await deployed(services, { edit: asOlderCli });
    const before = rig.ids();
    const home = rig.where('traefik');
    const remedy = `run "shoal volume move shop_b ${home}"`;
    expect(textOf((await rig.up(services)).Warnings)).toContain(remedy);
    expect([rig.ids(), rig.problems()]).toEqual([before, [expect.stringContaining(remedy)]]);
    await rig.move('shop_b', home);
    expect([rig.where(), rig.problems()]).toEqual([home, []]);
  });

  it('keep running if they do not fit together', async () => {
    const services = { traefik, a: reserving('700m'), b: reserving('700m') };
    const { rig } = await deployed(services, { edit: asOlderCli });
    expect(textOf((await rig.up(services)).Warnings)).toContain('room for it');
    expect([rig.running().length, rig.problems().length]).toEqual([3, 1]);
  });

  it('keep their own placement, and are no problem after an opt-out', async () => {
    const web = { ...site, deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } } };
    const services = { traefik: on('n1', traefik), blog: on('n2', site), web };
    const { rig } = await deployed(services);
    expect(rig.problems()).toEqual([
      expect.stringContaining('its constraints exclude'),
      expect.stringContaining('its replicas are spread'),
    ]);
    await rig.up({
      ...services,
      traefik: { ...services.traefik, 'x-shoal': { placement: { group: 'none' } } },
    });
    expect(rig.problems()).toEqual([]);
  });
});

describe('the network of a proxy', () => {
  const owner = { networks: { default: { name: 'edge' } } };
  const guest = { name: 'other', networks: { default: { name: 'edge', external: true } } };

  it('brings a later stack to its node', async () => {
    const { rig } = await deployed({ traefik }, owner);
    const before = rig.ids();
    const plan = await rig.up({ a: project.a, web: project.web }, guest);
    expect(plan.Groups[0].Services).toEqual(['a', 'web', 'shop_traefik']);
    expect([rig.where(), rig.ids('traefik')]).toEqual(['n1', before]);
  });

  it('gathers an earlier stack at its data', async () => {
    const { rig } = await deployed({ a: project.a, web: { ...site, scale: 3 } }, owner);
    const home = rig.where('a');
    expect(rig.where()).toBe('n1 n2 n3');
    expect(textOf((await rig.up({ traefik }, guest)).Warnings)).toContain(
      `the service shop_web moves to ${home}`,
    );
    expect(rig.where()).toBe(home);
  });

  it('reads each site once while there is no proxy', async () => {
    const sites = Array.from({ length: 20 }, (_, index) => [`site${index}`, site]);
    const { rig } = await deployed(Object.fromEntries(sites), owner);
    let read = 0;
    const rowsBy = (table, key) => {
      const rows = rig.view.rowsBy(table, key);
      read += rows.length;
      return rows;
    };
    expect([groupsAmong({ rowsBy }), read]).toEqual([[], sites.length]);
  });

  it('asks for another deploy of a stack without links', async () => {
    const { rig } = await deployed({ web: site }, { ...owner, edit: asOlderCli });
    expect((await rig.up({ web: site }, owner)).Unchanged).toBe(true);
    expect(textOf((await rig.up({ traefik: on('n3', traefik) }, guest)).Warnings)).toContain(
      'nothing keeps shop_web there',
    );
    await rig.up({ web: site }, owner);
    expect(rig.where()).toBe('n3');
  });
});

describe('a shared namespace', () => {
  const sidecar = { network_mode: 'service:vpn', networks: undefined, restart: 'always' };

  it('holds although its services are apart from their proxy', async () => {
    const { rig } = await deployed({
      traefik: on('n1', traefik),
      vpn: { ...site, scale: 3 },
      app: on('n3', sidecar),
    });
    expect(rig.where('vpn', 'app')).toBe('n3');
  });

  it('fails the plan if it cannot hold', async () => {
    const { Errors } = await new Rig().plan({ vpn: on('n1', {}), app: on('n2', sidecar) });
    expect(textOf(Errors)).toContain('can be shared only on its node');
  });

  it('follows a container of another stack', async () => {
    const { rig } = await deployed({ vpn: on('n2', {}) });
    const app = { networks: undefined, labels: { 'shoal.share.network': 'container:shop-vpn-1' } };
    expect(textOf((await rig.plan({ app: on('n1', app) }, { name: 'other' })).Errors)).toContain(
      'apart from shop_vpn',
    );
    await rig.up({ app }, { name: 'other' });
    expect(rig.where()).toBe('n2');
    await rig.up({ vpn: on('n3', {}) });
    expect(rig.where()).toBe('n3');
  });
});

it('keeps a group where it runs when the planned node returns during the release', async () => {
  const rig = new Rig();
  await rig.start({ traefik, web: site, slow: { image: 'slow:hang' } });
  rig.run(1000);
  const [{ nodeId }] = rig.live('web');
  rig.nodeState(nodeId, NodeState.nodeDown);
  rig.run(10_000);
  const tasks = () => rig.live('traefik', 'web').map((task) => `${task.id} on ${task.nodeId}`);
  const before = tasks();
  expect(before.filter((one) => !one.endsWith(nodeId))).toHaveLength(2);
  rig.nodeState(nodeId, NodeState.nodeReady);
  rig.run(10_000);
  expect(tasks()).toEqual(before);
});
