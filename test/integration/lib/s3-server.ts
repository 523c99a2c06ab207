import { spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { runCommand } from '../../e2e/lib/clients.ts';
import { eventually } from '../../e2e/lib/shoal-node.ts';
import { endOf } from './processes.ts';

const keys = { accessKey: 'test-key', secretKey: 'test-secret' };
/** Runs `weed` with `$0` as its /tmp, where its sockets have fixed names. The program itself may be in /tmp. */
const withOwnTmp = 'cd "$(dirname "$(command -v weed)")"; mount --bind "$0" /tmp; exec ./weed "$@"';

export interface S3Server extends AsyncDisposable {
  /** An empty bucket, as restic names it. */
  readonly location: string;
  /** A file with the credentials, for `--env-file`. */
  readonly envFile: string;
}

/** Starts SeaweedFS, which `test/run.sh long` installs. `inside` enters a network namespace, because the ports are fixed. */
export async function startS3(inside: readonly string[], address: string): Promise<S3Server> {
  await using started = new AsyncDisposableStack();
  const directory = await mkdtemp(join(tmpdir(), 'shoal-s3-'));
  started.defer(() => rm(directory, { recursive: true, force: true }));
  const identities = [{ name: 'test', credentials: [keys], actions: ['Admin'] }];
  await writeFile(join(directory, 's3.json'), JSON.stringify({ identities }));
  const envFile = join(directory, 's3.env');
  await writeFile(
    envFile,
    `AWS_ACCESS_KEY_ID=${keys.accessKey}\nAWS_SECRET_ACCESS_KEY=${keys.secretKey}\n`,
  );
  const flags = [
    `-ip=${address}`,
    '-dir=/tmp',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=30',
    '-s3',
    '-s3.config=/tmp/s3.json',
  ];
  const weed = ['unshare', '--mount', 'sh', '-ec', withOwnTmp, directory];
  const [program = '', ...args] = [...inside, ...weed, 'server', ...flags];
  const child = spawn(program, args, { stdio: 'ignore' });
  started.defer(async () => {
    child.kill('SIGKILL');
    await endOf(child, 10_000);
  });
  const bucket = `http://${address}:8333/backups`;
  const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '-u', Object.values(keys).join(':')];
  const create = [...inside, 'curl', '-sf', '--noproxy', '*', ...signed, '-X', 'PUT', bucket];
  await eventually(
    'the bucket exists',
    async () => (await runCommand(create, {})).code === 0 || undefined,
    120_000,
  );
  return Object.assign(started.move(), { location: `s3:${bucket}`, envFile });
}
