import { createHash } from 'node:crypto';
import type { Duplex } from 'node:stream';

import { sha256 } from '../../common/platform/engine/layer-digest.ts';
import { startProgram } from '../../common/platform/programs.ts';
import { ShoalError, unlessThrown } from '../../common/pure/errors.ts';
import { decodeText } from '../../common/pure/text/text.ts';
import { ApiClient } from './api-client.ts';
import type { DockerHost, DockerRun } from '../commands/images/build/host.ts';
import { CliError } from '../commands/context.ts';
import { dockerLogin } from './docker-login.ts';
import { readFailure } from './input.ts';
import { at, textAt } from '../render/json-fields.ts';
import { runtimeDirectory, shortName } from './runtime-directory.ts';
import type { Transport } from './transport.ts';
import { deadlines } from '../deadlines.ts';

const fs = process.getBuiltinModule('node:fs');
const http = process.getBuiltinModule('node:http');

type Environment = Readonly<Record<string, string | undefined>>;

/** The Docker installation that `env` describes. */
export function dockerHost(env: Environment = process.env): DockerHost {
  const home = env['HOME'] ?? process.getBuiltinModule('node:os').homedir();
  const directory = env['DOCKER_CONFIG'] || `${home}/.docker`;
  const program = (env['PATH'] ?? '')
    .split(':')
    .filter((path) => path.startsWith('/'))
    .map((path) => `${path}/docker`)
    .find((path) => fs.existsSync(path) && fs.statSync(path).isFile());
  return {
    openEngine: async (signal) => {
      const host = engineAddress(env, directory);
      const api = new ApiClient(
        engineTransport(host, () => connect(host, { env, directory, program })),
      );
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(deadlines.enginePingMs)]);
      try {
        await api.call({ method: 'GET', path: '/version' }, deadline);
        return api;
      } catch (error) {
        api[Symbol.dispose]();
        signal.throwIfAborted();
        if (error instanceof CliError || deadline.aborted) return undefined;
        throw error;
      }
    },
    openLayerFiles: async () => (await import('./temporary-layers.ts')).openLayerFiles(),
    digest: sha256,
    exportByPush: async (engine, ...rest) => {
      if (!engineAddress(env, directory).startsWith('unix://')) return undefined;
      const { exportByPush } = await import('../../common/platform/engine/push-export.ts');
      return await exportByPush(
        (call, until) => engine.stream({ ...call, isSlow: true }, until),
        ...rest,
      );
    },
    run: program === undefined ? undefined : (run, signal) => runDocker(program, env, run, signal),
    logins: () => logins(directory),
    login: (registry, signal) =>
      dockerLogin({ config: readJson(`${directory}/config.json`), env }, registry, signal),
    proxyVariables: () => proxyVariables(env, directory),
    hint: (key) => openHint([process.cwd(), env['DOCKER_HOST'], key]),
    hashFile,
    readChunks,
  };
}

/** Undefined for a file that is missing or broken, which `docker` also passes over. */
function readJson(path: string): unknown {
  return unlessThrown((): unknown => JSON.parse(decodeText(fs.readFileSync(path))));
}

/** An entry for the engine's address replaces the default one. `noProxy` alone asks for nothing. */
function proxyVariables(env: Environment, directory: string): readonly string[] {
  const proxies = at(readJson(`${directory}/config.json`), 'proxies');
  const entry = proxies && (at(proxies, engineAddress(env, directory)) ?? at(proxies, 'default'));
  return Object.entries(entry ?? {}).flatMap(([key, url]) => {
    const scheme = /^(https?|ftp|all)proxy$/i.exec(key)?.[1];
    return scheme && url ? `${scheme.toUpperCase()}_PROXY` : [];
  });
}

function openHint(key: readonly (string | undefined)[]): ReturnType<Required<DockerHost>['hint']> {
  const directory = runtimeDirectory();
  if (directory === undefined) return { last: '', save: () => {} };
  const path = `${directory}/${shortName(key)}.hint`;
  const save = (text: string): void => fs.writeFile(path, JSON.stringify({ text }), () => {});
  return { last: textAt(readJson(path), 'text'), save };
}

function engineAddress(env: Environment, directory: string): string {
  if (env['DOCKER_HOST']) return env['DOCKER_HOST'];
  const name =
    env['DOCKER_CONTEXT'] || textAt(readJson(`${directory}/config.json`), 'currentContext');
  if (name === '' || name === 'default') return 'unix:///var/run/docker.sock';
  const meta = `${directory}/contexts/meta/${createHash('sha256').update(name).digest('hex')}`;
  return textAt(readJson(`${meta}/meta.json`), 'Endpoints', 'docker', 'Host');
}

function engineTransport(host: string, createConnection: () => Duplex): Transport {
  const agent = Object.assign(new http.Agent({ keepAlive: true }), { createConnection });
  return {
    host,
    agent,
    isEngine: true,
    request: (options) => http.request({ ...options, agent, host: 'docker' }),
  };
}

/** The `docker` program knows the keys of SSH and TLS connections, so it opens those if it is installed. */
function connect(
  host: string,
  { env, directory, program }: { env: Environment; directory: string; program: string | undefined },
): Duplex {
  const net = process.getBuiltinModule('node:net');
  if (host.startsWith('unix://')) return net.connect({ path: host.slice('unix://'.length) });
  if (program !== undefined) return dialStdio(program, env);
  const url = URL.parse(host);
  if (url?.protocol !== 'tcp:') throw new CliError(`${host} needs the docker program`);
  const isTls = Boolean(env['DOCKER_TLS_VERIFY']);
  const port = Number(url.port || (isTls ? 2376 : 2375));
  const address = { host: url.hostname.replaceAll(/[[\]]/g, ''), port };
  if (!isTls) return net.connect(address);
  const [ca, cert, key] = ['ca', 'cert', 'key']
    .map((name) => `${env['DOCKER_CERT_PATH'] || directory}/${name}.pem`)
    .map((path) => (fs.existsSync(path) ? fs.readFileSync(path) : undefined));
  return process.getBuiltinModule('node:tls').connect({ ...address, ca, cert, key });
}

function dialStdio(program: string, env: Environment): Duplex {
  const child = startProgram(program, ['system', 'dial-stdio'], {
    env,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  // Node's types allow only web streams here, whereas Node.js also takes its own.
  const ends = { readable: child.stdout, writable: child.stdin } as unknown as Duplex;
  const stream = process.getBuiltinModule('node:stream').Duplex.from(ends);
  child.on('error', (error) => stream.destroy(error));
  stream.on('close', () => child.kill());
  // The HTTP client expects these methods of a socket.
  const nothing = (): Duplex => stream;
  return Object.assign(stream, {
    setTimeout: nothing,
    setKeepAlive: nothing,
    ref: nothing,
    unref: nothing,
  });
}

async function runDocker(
  program: string,
  outer: Environment,
  { args, env, input, through, output }: DockerRun,
  signal: AbortSignal,
): Promise<boolean> {
  await using relay =
    through instanceof ApiClient
      ? await (await import('./api-relay.ts')).openRelay(through.transport)
      : undefined;
  const plain = { DOCKER_CONTEXT: '', DOCKER_TLS: '', DOCKER_TLS_VERIFY: '' };
  const target = relay && { ...plain, DOCKER_HOST: `unix://${relay.path}` };
  signal.throwIfAborted();
  const child = startProgram(program, args, {
    env: { ...outer, DOCKER_DEFAULT_PLATFORM: '', ...env, ...target },
    signal,
  });
  child.stdin.end(input);
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', output);
  const end = await child.ended;
  if (!(end instanceof Error)) return end === 0;
  signal.throwIfAborted();
  throw new CliError(`cannot run ${program}: ${readFailure(end)}`);
}

function logins(directory: string): string {
  const entries = Object.entries(at(readJson(`${directory}/config.json`), 'auths') ?? {});
  const all = entries.map(([serveraddress, entry]) => {
    const [username, ...rest] = Buffer.from(textAt(entry, 'auth'), 'base64').toString().split(':');
    return [serveraddress, { username, password: rest.join(':'), serveraddress }] as const;
  });
  const json = JSON.stringify(Object.fromEntries(all.filter(([, { username }]) => username)));
  return Buffer.from(json).toBase64({ alphabet: 'base64url' });
}

async function hashFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of readChunks(path)) hash.update(chunk);
  return hash.digest('hex');
}

async function* readChunks(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* fs.createReadStream(path) as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw new ShoalError('invalidArgument', `cannot read ${path}: ${readFailure(error)}`);
  }
}
