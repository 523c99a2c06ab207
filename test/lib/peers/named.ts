import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { vi } from 'vitest';

interface NamedOptions {
  /** A command prefix that runs BIND inside a network namespace. */
  readonly inside: readonly string[];
  readonly address: string;
  readonly zone: string;
}

export interface Named extends AsyncDisposable {
  /** The variables with which lego's provider rfc2136 updates the zone. */
  readonly variables: Readonly<Record<string, string>>;
  lookUp(type: string, name: string): Promise<string>;
}

/** Starts BIND on port 53 with one zone that takes signed updates. It asks no other server. */
export async function startNamed({ inside, address, zone }: NamedOptions): Promise<Named> {
  const folder = await mkdtemp(join(tmpdir(), 'shoal-named-'));
  const secret = randomBytes(32).toString('base64');
  const config = `options {
    directory "${folder}"; pid-file none; session-keyfile none;
    listen-on { ${address}; }; listen-on-v6 { none; };
    recursion no; notify no; dnssec-validation no;
  };
  controls {};
  key "update-key" { algorithm hmac-sha256; secret "${secret}"; };
  zone "${zone}" { type primary; file "zone"; allow-update { key "update-key"; }; };`;
  await writeFile(join(folder, 'named.conf'), config);
  await writeFile(
    join(folder, 'zone'),
    `$TTL 1\n@ SOA ns root 1 60 60 60 1\n@ NS ns\nns A ${address}\n`,
  );
  const [program, ...args] = [...inside, 'named', '-g', '-n1', '-c', join(folder, 'named.conf')];
  const child = spawn(program, args, { stdio: 'ignore' });
  const ended = once(child, 'exit');
  const named: Named = {
    variables: {
      RFC2136_NAMESERVER: address,
      RFC2136_TSIG_ALGORITHM: 'hmac-sha256.',
      RFC2136_TSIG_KEY: 'update-key',
      RFC2136_TSIG_SECRET: secret,
    },
    async lookUp(type, name) {
      const [dig, ...rest] = [...inside, 'dig', '+short', `@${address}`, name, type];
      return (await promisify(execFile)(dig, rest)).stdout;
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await ended;
      await rm(folder, { recursive: true });
    },
  };
  try {
    await vi.waitUntil(() => named.lookUp('SOA', zone).catch(() => ''), {
      timeout: 30_000,
      interval: 200,
    });
  } catch (error) {
    await named[Symbol.asyncDispose]();
    throw error;
  }
  return named;
}
