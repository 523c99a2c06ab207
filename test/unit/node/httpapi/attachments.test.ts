// Plain containers on attachable networks: from the HTTP request to the store and back, with the fake engine and virtual time.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { decodeUtf8 } from '../../../../common/pure/text/utf8.ts';
import { MemoryRpcServer } from '../../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { nodeNetworkOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { removeNetwork } from '../../../../manager/controlapi/networks/removal.ts';
import type { EngineHttp } from '../../../../node/httpapi/engine-port.ts';
import { remoteContainerView } from '../../../../node/httpapi/routes/container-views.ts';
import { newNodeNetwork, type NodeNetwork } from '../../../../proto/gen/dispatcher.ts';
import { newServiceSpec } from '../../../../proto/gen/specs.ts';
import { NodeAttachments } from '../../../../worker/attachments/node-attachments.ts';
import { attachmentReports } from '../../../../worker/attachments/reports.ts';
import { ApiFixture, silentLog } from '../../../lib/api-fixture.ts';
import { AttachmentRig } from '../../../lib/manager/attachment-rig.ts';
import { drive } from '../../../lib/drive.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { handleFakeHttp } from '../../../lib/fakes/engine/http.ts';
import { fakeWebImage, webImage } from '../../../lib/fakes/engine/web-image.ts';

let rig: AttachmentRig;
let engine: FakeEngine;
let daemon: TaskGroup;
let session: AbortController;
let attachments: NodeAttachments;
let api: ApiFixture;
/** Method, path and body of the requests that reached the engine. */
let sent: { line: string; body: string }[];
let networks: NodeNetwork[];
let failure: 'routes' | 'engine response' | undefined;

const engineHttp: EngineHttp = {
  apiVersion: () => '1.41',
  async request({ method, path, body }, signal) {
    const text = decodeUtf8(body ?? new Uint8Array());
    sent.push({ line: `${method} ${path}`, body: text });
    const response = await handleFakeHttp(
      engine,
      { method, url: path, headers: {}, body: text },
      signal,
    );
    if (failure === 'engine response' && method === 'POST')
      throw new ShoalError('engineUnavailable', 'connection lost');
    return {
      status: response.status,
      headers: new Map(),
      body: new TextEncoder().encode(response.body as string),
    };
  },
};

async function createLocalNetwork(name: string) {
  if (engine.networks().some((network) => network.name === name)) return;
  const subnet = networks.find((network) => `br_${network.name}` === name);
  const Config = subnet ? [{ Subnet: subnet.subnet, Gateway: subnet.gateway }] : [];
  const body = {
    Name: name,
    Driver: 'bridge',
    CheckDuplicate: true,
    Options: {},
    Labels: {},
  } as const;
  await engine.createNetwork({ ...body, IPAM: { Driver: 'default', Config } }, daemon.signal);
}

function startDaemon() {
  daemon = new TaskGroup();
  attachments = new NodeAttachments({
    engine,
    bridges: {
      engineName: ({ name }) => `br_${name}`,
      ensure: ({ name }) => createLocalNetwork(`br_${name}`),
    },
    networks: () => networks,
    whenRouted: () =>
      failure === 'routes'
        ? Promise.reject(new ShoalError('timeout', 'overlay networking is not ready'))
        : Promise.resolve(),
    clock: rig.clock,
    log: silentLog,
  });
  daemon.spawn('attachments', (signal) => attachments.run(signal));
  openSession();
}

function openSession() {
  session = new AbortController();
  attachments.sessionOpened(rig.channel('n1'), session.signal);
}

beforeEach(() => {
  rig = new AttachmentRig();
  engine = new FakeEngine({ clock: rig.clock, random: seededRandom(1), images: [fakeWebImage()] });
  networks = rig.proposer.view.networks().map(nodeNetworkOf);
  sent = [];
  failure = undefined;
  startDaemon();
  api = new ApiFixture(undefined, undefined, {
    engine: engineHttp,
    clock: rig.clock,
    attachments: () => attachments,
  });
});

afterEach(() => daemon[Symbol.asyncDispose]());

const run = <T>(call: Promise<T>) => drive(rig.clock, call);
const ask = (method: string, path: string, body?: unknown) => run(api.ask(method, path, { body }));
const specs = () => rig.proposer.view.attachments().map(({ spec }) => spec);
const lastPost = () => sent.findLast(({ line }) => line.startsWith('POST'));

function create(name: string, network: string, endpoint: object = {}, Image = webImage) {
  return ask('POST', `/containers/create?name=${name}`, {
    Image,
    HostConfig: { NetworkMode: network },
    NetworkingConfig: { EndpointsConfig: { [network]: endpoint } },
  });
}

describe('create', () => {
  test('the engine gets the bridge, the address and our DNS server; the store gets the names', async () => {
    const raw = `{"Image":"${webImage}","hostconfig":{"networkmode":"id-fr","DNS":["10.8.0.1","192.0.2.1"],"Memory":9007199254740993},
      "NetworkingConfig":{"EndpointsConfig":{"front":{"Aliases":["db"],"IPAMConfig":{"IPv4Address":"10.8.0.9"}}}}}`;
    const answer = await run(api.ask('POST', '/v1.40/containers/create?name=one', { raw }));
    expect(answer.status).toBe(201);
    expect(lastPost()).toEqual({
      line: 'POST /v1.40/containers/create?name=one',
      body:
        `{"Image":"${webImage}","HostConfig":{"Memory":9007199254740993,"NetworkMode":"br_front","Dns":["10.8.0.1"]},` +
        '"NetworkingConfig":{"EndpointsConfig":{"br_front":{"IPAMConfig":{"IPv4Address":"10.8.0.9"},"Aliases":null,"DNSNames":null,"NetworkID":""}}}}',
    });
    const containerId = engine.containers()[0]?.id;
    expect(specs()).toMatchObject([
      { containerId, containerName: 'one', aliases: ['db'], nameservers: ['192.0.2.1'] },
    ]);
  });

  test.each(['default', 'container:x', 'front', 'unknown'])(
    'without a manager, network mode %s reaches the engine unchanged',
    async (mode) => {
      await run(createLocalNetwork('front'));
      session.abort();
      const raw = `{ "Image": "${webImage}", "HostConfig": { "NetworkMode": "${mode}" } }`;
      const answer = await run(api.ask('POST', '/containers/create?name=one', { raw }));
      expect([answer.status, lastPost()?.body]).toEqual([201, raw]);
    },
  );

  test('a body that is not JSON is left for the engine to refuse', async () => {
    const own = new ApiFixture(undefined, undefined, { attachments: () => attachments });
    own.engine.json('/containers/create', { message: 'unexpected EOF' }, 400);
    const answer = await own.ask('POST', '/containers/create', { raw: '{"Image' });
    expect(answer.json).toEqual({ message: 'unexpected EOF' });
    expect(own.engine.requests[0]?.body).toEqual(new TextEncoder().encode('{"Image'));
  });

  test('a network that is not attachable is refused as Docker refuses it', async () => {
    expect(await create('one', 'closed')).toMatchObject({
      status: 403,
      json: {
        message:
          'Could not attach to network closed: rpc error: code = PermissionDenied desc = network closed not manually attachable',
      },
    });
  });

  test('a cluster network without a manager is an error that says so', async () => {
    session.abort();
    const answer = await create('one', 'front');
    expect(answer.status).toBe(503);
    expect(answer.text).toContain('cannot reach a manager');
    expect(engine.containers()).toEqual([]);
  });

  test('the address is released when the engine refuses or the routes are missing', async () => {
    expect((await create('one', 'front', {}, 'missing:1')).status).toBe(404);
    expect(rig.claimed('front')).toBe(0);
    failure = 'routes';
    expect((await create('one', 'front')).text).toContain('overlay networking is not ready');
    expect(rig.claimed('front')).toBe(0);
  });

  test('when the response of the engine is lost, the address stays only if the container exists', async () => {
    failure = 'engine response';
    await create('one', 'front');
    await create('two', 'front', {}, 'missing:1');
    expect(specs()).toHaveLength(2);
    await rig.clock.advance(120_000);
    expect(specs()).toMatchObject([{ containerId: engine.containers()[0]?.id }]);
  });

  test('a container that replaces one with the same address takes over its attachment', async () => {
    const IPAMConfig = { IPv4Address: '10.8.0.9' };
    await create('old', 'front', { IPAMConfig, Aliases: ['v1'] });
    await run(engine.startContainer('old', daemon.signal));
    await create('new', 'front', { IPAMConfig, Aliases: ['v2'] });
    expect(specs()).toMatchObject([{ containerName: 'old', aliases: ['v1'] }]);
    await ask('DELETE', '/containers/old?force=1');
    expect(specs()).toMatchObject([{ containerName: 'new', aliases: ['v2'] }]);
  });
});

describe('the address', () => {
  beforeEach(async () => {
    await create('one', 'front');
    await run(engine.startContainer('one', daemon.signal));
  });

  test('is held while the container is stopped, and released when the engine removes it', async () => {
    engine.exitContainer('one', 0);
    await rig.clock.advance(120_000);
    expect(rig.claimed('front')).toBe(1);
    engine.dropContainer('one');
    await rig.clock.advance(1000);
    expect(rig.claimed('front')).toBe(0);
  });

  test('is released at the next session when the daemon was down', async () => {
    await create('two', 'front');
    await daemon[Symbol.asyncDispose]();
    engine.dropContainer('one');
    startDaemon();
    await rig.clock.advance(1000);
    expect(specs()).toMatchObject([{ containerName: 'two' }]);
  });

  test('is released with its network, if the node says that no container runs', async () => {
    const { proposer, clock } = rig;
    const remove = (handlers = attachmentReports(engine)) => {
      const channelTo = () => new MemoryRpcServer(handlers, clock).channel({ role: 'manager' });
      const context = { actor: { kind: 'node', nodeId: 'n1' }, traceId: '', signal: daemon.signal };
      return run(
        removeNetwork({ proposer, newSetId: proposer.newSetId, channelTo }, context, 'front'),
      );
    };
    await create('unstarted', 'front');
    await expect(remove()).rejects.toMatchObject({ fields: { userId: 'one' } });
    engine.exitContainer('one', 0);
    // An older node does not serve the call.
    await expect(remove([])).rejects.toThrow('in use');
    expect(rig.claimed('front')).toBe(2);
    await remove();
    expect([specs(), rig.claimed('front')]).toEqual([[], 0]);
  });

  test('is kept while the engine is down', async () => {
    engine.stop();
    await rig.clock.advance(120_000);
    expect(rig.claimed('front')).toBe(1);
  });

  test('is released after a disconnect, which needs no manager', async () => {
    session.abort();
    expect((await ask('POST', '/networks/front/disconnect', { Container: 'one' })).status).toBe(
      200,
    );
    expect(rig.claimed('front')).toBe(1);
    openSession();
    await rig.clock.advance(1000);
    expect(rig.claimed('front')).toBe(0);
  });
});

test('connect attaches an existing container, and leaves local networks to the engine', async () => {
  await create('one', 'default');
  const body = { Container: 'one', EndpointConfig: { Aliases: ['db'] } };
  expect((await ask('POST', '/networks/tiny/connect', { Container: 'nobody' })).status).toBe(404);
  expect((await ask('POST', '/networks/tiny/connect', body)).status).toBe(200);
  expect(JSON.parse(lastPost()?.body ?? '').EndpointConfig).toMatchObject({
    IPAMConfig: { IPv4Address: '10.9.0.2' },
    Aliases: null,
  });
  expect(specs()).toMatchObject([{ containerName: 'one', aliases: ['db'] }]);
  await run(createLocalNetwork('front'));
  expect(await run(api.passesThrough('POST', '/networks/front/connect', { body }))).toBe(true);
  expect(await run(api.passesThrough('POST', '/networks/front/disconnect', { body }))).toBe(true);
});

test('inspect and ps show the cluster network, and pass through when the cluster has none', async () => {
  await create('one', 'front', { Aliases: ['db'] });
  const shown = {
    NetworkSettings: { Networks: { front: { NetworkID: 'id-front', Aliases: ['db'] } } },
  };
  expect((await ask('GET', '/containers/one/json')).json).toMatchObject(shown);
  const filters = encodeURIComponent('{"network":["front"]}');
  expect((await ask('GET', `/containers/json?all=1&filters=${filters}`)).json).toMatchObject([
    shown,
  ]);
  networks = [];
  expect(await api.passesThrough('GET', '/containers/json')).toBe(true);
});

/** An API whose engine describes the container `id` with these endpoints. */
function inspecting(id: string, Networks: object) {
  const fixture = new ApiFixture(undefined, undefined, { attachments: () => attachments });
  const HostConfig = { NetworkMode: Object.keys(Networks)[0] };
  fixture.engine.json('/containers/one/json', {
    Id: id,
    HostConfig,
    NetworkSettings: { Networks },
  });
  return fixture;
}

test("inspect shows the aliases before the engine's own names, such as the short id", async () => {
  await create('one', 'front', { Aliases: ['db'] });
  const id = attachments.held()[0].containerId;
  const short = id.slice(0, 12);
  const fixture = inspecting(id, { br_front: { Aliases: [short], DNSNames: ['one', short] } });
  const { json } = await fixture.ask('GET', '/containers/one/json');
  expect(json.NetworkSettings.Networks).toMatchObject({
    front: { Aliases: ['db', short], DNSNames: ['one', 'db', short] },
  });
});

test('inspect shows a swarm-scoped bridge under its own name', async () => {
  networks = [];
  const fixture = inspecting('c1', { br_lan: { NetworkID: 'of the engine' } });
  fixture.nodeNetworks = [newNodeNetwork({ id: 'id-lan', name: 'lan', localDriver: 'bridge' })];
  expect((await fixture.ask('GET', '/containers/one/json')).json).toEqual({
    Id: 'c1',
    HostConfig: { NetworkMode: 'lan' },
    NetworkSettings: { Networks: { lan: { NetworkID: 'id-lan' } } },
  });
});

test("inspect of another node's task asks the cluster for the bridge's name, and does without a quorum", async () => {
  const body = new TextEncoder().encode('{"NetworkSettings":{"Networks":{"br_lan":{}}}}');
  const shown = async (listNetworks) => {
    const parts = {
      attachments: () => attachments,
      control: { cluster: () => ({ listNetworks }) },
    };
    const answer = { status: 200, headers: new Map(), body };
    return (await remoteContainerView(parts, {}, answer)).body;
  };
  const lan = { meta: { id: 'id-lan' }, spec: { name: 'lan', driver: 'bridge' } };
  expect(await shown(() => [lan])).toContain('{"lan":{"NetworkID":"id-lan"}}');
  expect(await shown(() => Promise.reject(new ShoalError('lostQuorum', 'no leader')))).toEqual(
    body,
  );
});

describe('a Compose container', () => {
  const labelled = (name, Labels) =>
    ask('POST', `/containers/create?name=${name}`, { Image: webImage, Labels });
  const ofProject = (project, name) =>
    labelled(name, { 'com.docker.compose.project': project, 'com.docker.compose.service': 'db' });

  test('is neither created nor started while its project is a stack', async () => {
    await ofProject('shop', 'old');
    const labels = new Map([['com.docker.stack.namespace', 'shop']]);
    rig.proposer.fixture.service('s1', { spec: newServiceSpec({ name: 'shop_db', labels }) });
    const refusal = { status: 409, text: expect.stringContaining('shoal compose') };
    expect(await ofProject('shop', 'new')).toMatchObject(refusal);
    expect(await ask('POST', '/containers/old/start')).toMatchObject(refusal);
    expect((await ofProject('blog', 'other')).status).toBe(201);
  });

  test("gets none of a stack's volumes created or removed", async () => {
    const labels = new Map([['com.docker.stack.namespace', 'shop']]);
    rig.proposer.fixture.service('s1', { spec: newServiceSpec({ name: 'shop_db', labels }) });
    const volume = { Name: 'shop_data', Labels: { 'com.docker.compose.project': 'shop' } };
    expect((await ask('POST', '/volumes/create', volume)).status).toBe(409);
    const request = async () => ({
      status: 200,
      headers: new Map(),
      body: new TextEncoder().encode(JSON.stringify(volume)),
    });
    const withVolume = new ApiFixture(undefined, undefined, {
      engine: { ...engineHttp, request },
      worker: () => ({
        volumes: { reportRemoval: async () => undefined, hasStandby: async () => false },
      }),
      clock: rig.clock,
      attachments: () => attachments,
    });
    const headers = { 'user-agent': 'compose/v2.40.0' };
    expect(await run(withVolume.ask('DELETE', '/volumes/shop_data', { headers }))).toMatchObject({
      status: 403,
      text: expect.stringContaining('shoal stack rm --volumes shop'),
    });
  });

  test("is judged by the node's containers while no manager answers", async () => {
    session.abort();
    await labelled('task', { 'com.docker.stack.namespace': 'shop' });
    expect((await ofProject('shop', 'new')).status).toBe(409);
    expect((await ofProject('blog', 'other')).status).toBe(201);
  });
});
