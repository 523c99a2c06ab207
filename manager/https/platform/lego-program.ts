import { createPrivateKey } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { findProgram } from '../../../common/platform/find-program.ts';
import { runProgram, startProgram } from '../../../common/platform/programs.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import type { DnsProvider } from '../../../proto/gen/objects.ts';
import { legoError, legoMissing } from '../lego-output.ts';
import { loopbackCertificate } from '../loopback-certificate.ts';
import { keyPemOf } from '../pem-blocks.ts';
import type { DnsChallenge, Lego, RouteSigner } from '../port.ts';
import { LegoRelay } from './lego-relay.ts';

/** lego reads the account's key from a file, so its folder is in memory. */
const folderPrefix = '/dev/shm/shoal-lego-';
/** It only names a folder: lego never talks to the CA. */
const email = 'lego@shoal.invalid';
const outputCharsMax = 1_000_000;
/** How long lego may take to remove its record. */
const cleanUpMs = 300_000;

interface Launch {
  readonly provider: DnsProvider;
  readonly host: string;
  readonly folder: string;
  readonly relay: LegoRelay;
}

interface Run extends AsyncDisposable {
  /** Waits for a step of lego. @throws Error with lego's own, if it exits first */
  until(step: Promise<void>): Promise<void>;
  /** Gives lego time to exit by itself. */
  finish(): Promise<void>;
}

/** Runs lego 3.2 to 5 from the daemon's PATH against a `LegoRelay`. */
export class LegoProgram implements Lego {
  readonly #signer: RouteSigner;

  constructor(signer: RouteSigner) {
    this.#signer = signer;
  }

  async installation(): Promise<string> {
    return JSON.stringify((await findProgram('lego')) ?? {});
  }

  check(provider: DnsProvider, signal: AbortSignal): Promise<void> {
    return this.#run({ provider, signal }, () => Promise.resolve());
  }

  withRecord(
    challenge: DnsChallenge,
    validate: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#run({ provider: challenge.provider, challenge, signal }, async (run, relay) => {
      await run.until(relay.published);
      try {
        await validate();
      } finally {
        // After a cancellation, the CA may be reading the record for the next leader.
        if (!signal.aborted) {
          relay.end();
          await run.finish();
        }
      }
    });
  }

  async #run(
    given: { provider: DnsProvider; challenge?: DnsChallenge; signal: AbortSignal },
    whenOrdered: (run: Run, relay: LegoRelay) => Promise<void>,
  ): Promise<void> {
    const { provider, challenge, signal } = given;
    const lego = await findProgram('lego');
    if (lego === undefined) throw new Error(legoMissing);
    const isV5 = await takesFlagsAfterRun(lego.path, signal);
    const { chainPem: cert, keyPkcs8 } = await loopbackCertificate(this.#signer, Date.now());
    using relay = new LegoRelay({ cert, key: keyPemOf(keyPkcs8) }, challenge);
    await relay.listen();
    const folder = await mkdtemp(folderPrefix);
    try {
      const launch = { provider, host: challenge?.host ?? 'shoal.invalid', folder, relay };
      await writeFile(join(folder, 'relay.pem'), cert);
      await writeAccount(launch, isV5, challenge?.accountKeyPkcs8 ?? keyPkcs8);
      await using run = start(lego.path, argumentsOf(launch, isV5), launch, signal);
      await run.until(relay.ordered);
      await rm(join(folder, 'accounts'), { recursive: true });
      await whenOrdered(run, relay);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }
}

/** True from lego 5 on. The version does not tell, because Debian 12's build calls itself `dev`. */
async function takesFlagsAfterRun(path: string, signal: AbortSignal): Promise<boolean> {
  const { stdout } = await runProgram(path, ['run', '--help'], { env: {}, cwd: '/', signal });
  return stdout.includes('--dns.resolvers');
}

/** lego derives the record's value from the account's key. */
async function writeAccount(
  { folder, relay }: Launch,
  isV5: boolean,
  keyPkcs8: Uint8Array,
): Promise<void> {
  const account = join(folder, 'accounts', `127.0.0.1_${relay.port}`, email);
  const keys = isV5 ? account : join(account, 'keys');
  const registration = isV5
    ? { status: 'valid', accountURL: relay.accountUrl }
    : { body: { status: 'valid' }, uri: relay.accountUrl };
  const key = createPrivateKey(keyPemOf(keyPkcs8)).export({ type: 'sec1', format: 'pem' });
  await mkdir(keys, { recursive: true });
  await writeFile(join(account, 'account.json'), JSON.stringify({ email, registration }));
  await writeFile(join(keys, `${email}.key`), key, { mode: 0o600 });
}

function argumentsOf({ provider, host, folder, relay }: Launch, isV5: boolean): string[] {
  const noCheck = isV5 ? '--dns.propagation.disable-ans' : '--dns.disable-cp';
  const flags = [
    `--server=https://127.0.0.1:${relay.port}/`,
    `--path=${folder}`,
    `--email=${email}`,
    '--accept-tos',
    `--domains=${host}`,
    `--dns=${provider.name}`,
    ...provider.resolvers.map((resolver) => `--dns.resolvers=${resolver}`),
    ...(provider.waitSeconds > 0 ? [noCheck] : []),
  ];
  // lego 5 would also wait for the resolvers, which may have cached the record of the previous order.
  return isV5 ? ['run', ...flags, '--dns.propagation.disable-rns'] : [...flags, 'run'];
}

function start(path: string, args: string[], launch: Launch, signal: AbortSignal): Run {
  const { provider, folder } = launch;
  const ignoresCnames = /^[1t]/i.test(provider.variables.get('LEGO_DISABLE_CNAME_SUPPORT') ?? '');
  const env = {
    // Before 4.9, lego follows a CNAME at `_acme-challenge` only on request.
    LEGO_EXPERIMENTAL_CNAME_SUPPORT: String(!ignoresCnames),
    ...Object.fromEntries(provider.variables),
    HOME: folder,
    LEGO_CA_CERTIFICATES: join(folder, 'relay.pem'),
    LEGO_LOG_FORMAT: 'json',
  };
  const child = startProgram(path, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-outputCharsMax);
    });
  }
  const failure = async (): Promise<never> => {
    const end = await child.ended;
    if (end instanceof Error) throw new Error(`cannot start lego: ${end.message}`);
    if (end === undefined) throw new Error(`lego was killed by ${child.signalCode}`);
    throw new Error(legoError(output || `exit code ${end}`, provider));
  };
  return {
    async until(step) {
      signal.throwIfAborted();
      await awaitSignal(Promise.race([step, failure()]), signal);
    },
    async finish() {
      const timer = setTimeout(() => child.kill('SIGKILL'), cleanUpMs);
      await awaitSignal(child.ended, signal).finally(() => clearTimeout(timer));
    },
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL');
      await child.ended;
    },
  };
}
