import type { JsonObject, JsonValue } from '../../../common/pure/text/json.ts';
import { requestTarget } from '../../../node/httpapi/target.ts';
import type { Answered } from './definitions.ts';
import { serviceSamples, valueAt, withValue } from './spec-samples.ts';

/**
 * Sends an API request and reads the whole response. Undefined if the request would be forwarded to
 * the engine.
 */
export type Ask = (
  method: string,
  target: string,
  body?: JsonValue,
) => Promise<{ readonly status: number; readonly text: string } | undefined>;

/**
 * An API client that records every decoded response, for validation against Docker's API
 * definition.
 */
export class Session {
  readonly answers: Answered[] = [];
  readonly #ask: Ask;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  /**
   * Sends an API request and records the response.
   * @returns the decoded response body; undefined if it was empty or the request would be forwarded
   *   to the engine.
   */
  async ask(method: string, target: string, body?: JsonValue): Promise<JsonValue | undefined> {
    const answer = await this.#ask(method, target, body);
    if (answer === undefined) return undefined;
    const { status, text } = answer;
    const { path } = requestTarget(target);
    const decoded = text === '' ? undefined : decode(text);
    this.answers.push({ method, path, status, body: decoded });
    return decoded;
  }

  async get(target: string): Promise<JsonValue | undefined> {
    return await this.ask('GET', target);
  }

  /** Requests a newline-delimited JSON stream, and records each line as a response to validate. */
  async lines(target: string): Promise<void> {
    const answer = await this.#ask('GET', target);
    if (answer === undefined) return;
    const { status, text } = answer;
    const { path } = requestTarget(target);
    for (const line of text.split('\n').filter((one) => one !== '')) {
      this.answers.push({ method: 'GET', path, status, body: decode(line) });
    }
  }
}

/** Parses a response body as JSON. Other text, such as a log stream, is returned unchanged. */
function decode(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue;
  } catch {
    return text;
  }
}

/** Reads every list and singleton of the cluster, and requests objects that do not exist. */
export async function readAll(session: Session): Promise<void> {
  for (const target of [
    '/info',
    '/version',
    '/swarm',
    '/swarm/unlockkey',
    '/nodes',
    '/services',
    '/services?status=true',
    '/tasks',
    '/networks',
    '/secrets',
    '/configs',
    '/nodes/nope',
    '/services/nope',
    '/services/nope/logs?stdout=1',
    '/tasks/nope',
    '/tasks/nope/logs?stdout=1',
    '/networks/nope?scope=swarm',
    '/secrets/nope',
    '/configs/nope',
  ]) {
    await session.get(target);
  }
}

/**
 * Inspects every node, service (also with defaults inserted), task and network, and reads the
 * service and task logs.
 */
export async function readEach(session: Session): Promise<void> {
  for (const kind of ['nodes', 'services', 'tasks', 'networks'] as const) {
    for (const object of listed(await session.get(`/${kind}`))) {
      const id = textAt(object, kind === 'networks' ? 'Id' : 'ID');
      await session.get(`/${kind}/${id}`);
      if (kind === 'networks') await session.get(`/networks/${id}?verbose=true`);
      if (kind === 'services') await session.get(`/services/${id}?insertDefaults=true`);
      if (kind === 'services' || kind === 'tasks') {
        await session.get(`/${kind}/${id}/logs?stdout=1&stderr=1&details=1&timestamps=1`);
      }
    }
  }
}

/** Sends one invalid request for each kind of client error. */
export async function askWrongly(session: Session): Promise<void> {
  const ask = session.ask.bind(session);
  for (const kind of ['nodes', 'services', 'tasks', 'secrets', 'configs', 'networks']) {
    await ask('GET', `/${kind}?filters=${encodeURIComponent('{"nope":["x"]}')}`);
  }
  for (const kind of ['secrets', 'configs']) {
    await ask('DELETE', `/${kind}/nope`);
    await ask('POST', `/${kind}/nope/update?version=1`, {});
  }
  await ask('POST', '/services/create', {});
  await ask('POST', '/services/create', { Name: 7 });
  await ask('POST', '/services/nope/update?version=1', smallService('x'));
  await ask('POST', '/services/nope/update?version=x', smallService('x'));
  await ask('DELETE', '/services/nope');
  await ask('POST', '/nodes/nope/update?version=1', { Role: 'manager' });
  await ask('DELETE', '/nodes/nope');
  await ask('POST', '/swarm/update?version=x', {});
  await ask('POST', '/swarm/init', { ListenAddr: '' });
  await ask('POST', '/swarm/unlock', { UnlockKey: 'x' });
  await ask('POST', '/swarm/leave');
  await ask('GET', '/events?since=20&until=10');
}

/**
 * Creates, updates, rolls back and removes a service, and also sends conflicting and
 * out-of-sequence requests.
 */
export async function changeService(session: Session, spec: JsonObject): Promise<void> {
  const created = await session.ask('POST', '/services/create', spec);
  await session.ask('POST', '/services/create', spec);
  const path = `/services/${textAt(created, 'ID')}`;
  const change = async (query: string, wanted: JsonValue): Promise<void> => {
    const version = Number(valueAt(await session.get(path), ['Version', 'Index']));
    await session.ask('POST', `${path}/update?version=${version}${query}`, wanted);
  };
  await change('&rollback=previous', spec);
  await change('', { ...spec, Labels: { changed: 'yes' } });
  await session.ask('POST', `${path}/update?version=1`, spec);
  await session.get(path);
  await change('&rollback=previous', spec);
  await readEach(session);
  await session.ask('DELETE', path);
}

/** Creates, reads and relabels a secret and a config, uses them in a service, and removes all three. */
export async function changeSecrets(session: Session): Promise<void> {
  for (const noun of ['Secret', 'Config']) {
    const list = `/${noun.toLowerCase()}s`;
    const spec = { Name: 'file', Data: 'YQ==' };
    const id = textAt(await session.ask('POST', `${list}/create`, spec), 'ID');
    await session.ask('POST', `${list}/create`, spec);
    await session.get(list);
    const version = Number(valueAt(await session.get(`${list}/${id}`), ['Version', 'Index']));
    await session.ask('POST', `${list}/${id}/update?version=${version}`, spec);
    const File = { Name: 'file', UID: '0', GID: '0', Mode: 0o444 };
    const service = withValue(
      smallService('user'),
      ['TaskTemplate', 'ContainerSpec', `${noun}s`],
      [{ File, [`${noun}ID`]: id, [`${noun}Name`]: 'file' }],
    );
    await session.ask('POST', '/services/create', service);
    await session.get('/services/user');
    await session.ask('DELETE', '/services/user');
    await session.ask('DELETE', `${list}/${id}`);
  }
}

export function smallService(name: string): JsonObject {
  return { Name: name, TaskTemplate: { ContainerSpec: { Image: 'shoal-test/web:1' } } };
}

/** A service spec that sets every supported field. */
export function fullService(name: string): JsonObject {
  let spec: JsonValue = {};
  for (const [path, sample] of Object.entries(serviceSamples)) {
    const isAlone =
      /^Mode\.(?!Replicated\.)/.test(path) || /\.(?:Mounts|Secrets|Configs|Networks)\./.test(path);
    if (!('kept' in sample) || isAlone) continue;
    spec = withValue(spec, path.replace('HealthCheck', 'Healthcheck').split('.'), sample.kept);
  }
  // A seccomp profile is valid only in the `custom` mode.
  spec = withValue(spec, 'TaskTemplate.ContainerSpec.Privileges.Seccomp.Mode'.split('.'), 'custom');
  const path = ['TaskTemplate', 'ContainerSpec', 'Mounts'];
  return withValue({ ...(spec as JsonObject), Name: name }, path, mounts) as JsonObject;
}

const mounts: JsonValue = [
  {
    Type: 'volume',
    Source: 'data',
    Target: '/data',
    VolumeOptions: { NoCopy: true, Labels: { keep: 'yes' }, DriverConfig: { Name: 'local' } },
  },
  {
    Type: 'bind',
    Source: '/usr',
    Target: '/host',
    ReadOnly: true,
    BindOptions: { Propagation: 'rprivate', NonRecursive: true },
  },
  { Type: 'tmpfs', Target: '/scratch', TmpfsOptions: { SizeBytes: 1_048_576, Mode: 0o1770 } },
];

/** A string field of an API response; empty if the field is missing. */
export function textAt(answer: JsonValue | undefined, field: string): string {
  const value = valueAt(answer, [field]);
  return typeof value === 'string' ? value : '';
}

function listed(list: JsonValue | undefined): readonly JsonObject[] {
  return Array.isArray(list) ? (list as readonly JsonObject[]) : [];
}
