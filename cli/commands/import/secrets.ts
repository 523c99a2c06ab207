// Reads the swarm's secrets. A task mounts them, and an exec, whose output the engine does not log, prints them.
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { LogFrames } from '../../../common/pure/logs/log-frames.ts';
import { blockBytes, tarHeader } from '../../../common/run/image-archive/tar.ts';
import type { DataObject } from '../../../proto/http/docker-objects.ts';
import type {
  Created,
  Exec,
  Image,
  Info,
  ProgressLine,
} from '../../../proto/http/docker-responses.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { printable } from '../../render/text.ts';
import { getJson, jsonLines } from '../images/build/engine.ts';
import { CliError, type DaemonApi } from '../context.ts';
import { apiPath, idOf } from '../resources.ts';
import { mayRun, type Import } from './cluster.ts';
import { remove, tasksOf, until } from './services.ts';

/** The name of the task's service and of its image. */
export const readerName = 'shoal-import-secrets';
/** The task ends by itself if the command is killed. */
const readerSeconds = 600;
const nobody = '65534';
const frameBytesMax = 2 ** 20;

/** Calls `take` with the value of each secret. */
export async function readSecrets(
  run: Import,
  secrets: readonly DataObject[],
  take: (secret: DataObject, value: Uint8Array) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  await removeReader(run.swarm, signal);
  if (secrets.length === 0) return;
  try {
    const container = await startReader(run, secrets, signal);
    for (const secret of secrets)
      await take(secret, await readFile(run, container, secret, signal));
  } finally {
    // The cleanup also runs after Ctrl-C.
    await removeReader(run.swarm, new AbortController().signal);
  }
}

async function removeReader(swarm: DaemonApi, signal: AbortSignal): Promise<void> {
  await remove(swarm, apiPath('services', readerName), signal);
  if ((await getJson(swarm, apiPath('images', readerName, 'json'), signal)) === undefined) return;
  const filters = JSON.stringify({ label: [`com.docker.swarm.service.name=${readerName}`] });
  const query = { all: 'true', filters };
  const containers = await swarm.call({ method: 'GET', path: '/containers/json', query }, signal);
  // The engine keeps the image of a running container, and refuses if the swarm is already removing it.
  for (const { Id } of containers as readonly { readonly Id: string }[])
    await swarm
      .call({ method: 'POST', path: apiPath('containers', Id, 'wait') }, signal)
      .catch(() => undefined);
  await remove(swarm, apiPath('images', readerName), signal);
}

/**
 * Starts the task on the manager whose engine the command talks to. Its image has no programs: it
 * runs the host's `sleep` and `cat` from read-only mounts.
 * @returns the id of its container
 */
async function startReader(
  run: Import,
  secrets: readonly DataObject[],
  signal: AbortSignal,
): Promise<string> {
  const { swarm } = run;
  const info = await getJson<Info>(swarm, '/info', signal);
  const hasLib64 = info?.Architecture === 'x86_64';
  const paths = ['/usr', '/bin', '/lib', ...(hasLib64 ? ['/lib64'] : [])];
  const body = {
    Name: readerName,
    Mode: { Replicated: { Replicas: 1 } },
    TaskTemplate: {
      ContainerSpec: {
        // The swarm asks no registry for an image that is named by its id.
        Image: await createImage(swarm, hasLib64, signal),
        Command: ['/bin/sleep', String(readerSeconds)],
        User: `${nobody}:${nobody}`,
        CapabilityDrop: ['ALL'],
        StopSignal: 'SIGKILL',
        Mounts: paths.map((path) => ({ Type: 'bind', Source: path, Target: path, ReadOnly: true })),
        Secrets: secrets.map(({ ID, Spec }) => ({
          SecretID: ID,
          SecretName: Spec.Name,
          File: { Name: ID, UID: nobody, GID: nobody, Mode: 0o400 },
        })),
      },
      LogDriver: { Name: 'none' },
      RestartPolicy: { Condition: 'none' },
      Placement: { Constraints: [`node.id==${info?.Swarm?.NodeID ?? ''}`] },
    },
  };
  const id = idOf(await swarm.call({ method: 'POST', path: '/services/create', body }, signal));
  let container = '';
  const look = async (): Promise<string | undefined> => {
    const [task] = await tasksOf(swarm, [id], signal);
    container = task?.Status.ContainerStatus?.ContainerID ?? '';
    if (task?.Status.State === 'running') return undefined;
    const failure = `the task that reads the secrets does not run: ${task?.Status.Err ?? 'it has not started'}`;
    if (task !== undefined && !mayRun(task)) throw new CliError(printable(failure));
    return failure;
  };
  await until(run, look, signal);
  return container;
}

async function createImage(
  swarm: DaemonApi,
  hasLib64: boolean,
  signal: AbortSignal,
): Promise<string> {
  const entry = hasLib64
    ? { name: 'lib64/', type: '5', size: 0, link: '', mode: 0o755 }
    : { name: 'lib64', type: '2', size: 0, link: 'usr/lib64' };
  const body = concatBytes([tarHeader(entry), new Uint8Array(2 * blockBytes)]);
  const query = { fromSrc: '-', repo: readerName };
  const output = await swarm.stream(
    { method: 'POST', path: '/images/create', query, body },
    signal,
  );
  for await (const { error } of jsonLines(output) as AsyncIterable<ProgressLine>)
    if (error)
      throw new CliError(printable(`cannot create the image that reads the secrets: ${error}`));
  return (await getJson<Image>(swarm, apiPath('images', readerName, 'json'), signal))?.Id ?? '';
}

async function readFile(
  run: Import,
  container: string,
  { ID, Spec }: DataObject,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { swarm } = run;
  const body = { Cmd: ['/bin/cat', `/run/secrets/${ID}`], AttachStdout: true };
  const created = await swarm.call(
    { method: 'POST', path: apiPath('containers', container, 'exec'), body },
    signal,
  );
  const exec = (created as Sparse<Created>)?.Id ?? '';
  const start = { method: 'POST', path: apiPath('exec', exec, 'start'), body: {} } as const;
  const failure = printable(`cannot read secret ${Spec.Name} from the swarm`);
  const frames = new LogFrames(frameBytesMax);
  const parts: Uint8Array[] = [];
  for await (const chunk of await swarm.attach(start, undefined, signal)) {
    const read = frames.push(chunk);
    if (read === undefined) throw new CliError(failure);
    parts.push(...read.map(({ bytes }) => bytes));
  }
  let code: number | undefined;
  const look = async (): Promise<string | undefined> => {
    code =
      (await getJson<Exec>(swarm, apiPath('exec', exec, 'json'), signal))?.ExitCode ?? undefined;
    return code === undefined ? failure : undefined;
  };
  await until(run, look, signal);
  if (code !== 0 || !frames.isWhole) throw new CliError(failure);
  return concatBytes(parts);
}
