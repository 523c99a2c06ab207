import { renewExpiredLabel } from '../../../common/pure/labels/labels.ts';
import { nextCount } from '../../../common/pure/text/wide-integer.ts';
import type { Node, Swarm, TlsInfo } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { printable, sortedPairs } from '../../render/text.ts';
import { type CommandContext, usageError } from '../context.ts';
import { readPem } from '../read-text.ts';
import { getDocker } from '../resources.ts';
import { parseCertExpiry } from '../service/spec/quantities.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';

export interface CaFlags {
  readonly rotate?: boolean;
  readonly caCert?: string;
  readonly caKey?: string;
  readonly certExpiry?: string;
  readonly renewExpired?: 'allow' | 'forbid';
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

const pemBytesMax = 65_536;

/** `ca`: changes the CA's settings or rotates its root. Prints the root certificate unless only settings change. */
export async function runCa(
  context: CommandContext,
  flags: CaFlags,
  signal: AbortSignal,
): Promise<void> {
  const { rotate = false, certExpiry, renewExpired } = flags;
  const expiry = certExpiry === undefined ? {} : { NodeCertExpiry: parseCertExpiry(certExpiry) };
  const given = await readGivenRoot(context, flags, signal);
  let swarm = await getDocker(context.api, '/swarm', signal);
  if (rotate || certExpiry !== undefined || renewExpired !== undefined) {
    const forced = { ForceRotate: nextCount(swarm?.Spec?.CAConfig?.ForceRotate) };
    const labels = new Map(sortedPairs(swarm?.Spec?.Labels));
    if (renewExpired !== undefined) labels.set(renewExpiredLabel, String(renewExpired === 'allow'));
    const body = {
      ...swarm?.Spec,
      Labels: Object.fromEntries(labels),
      CAConfig: {
        ...swarm?.Spec?.CAConfig,
        ...expiry,
        ...(rotate ? (given ?? forced) : {}),
      },
    };
    const query = { version: String(swarm?.Version?.Index) };
    await context.api.call({ method: 'POST', path: '/swarm/update', query, body }, signal);
    if (!rotate) context.out('Swarm updated.\n');
    if (!rotate || flags.detach === true) return;
    swarm = await awaitRotation(context, flags, signal);
  }
  context.out(swarm?.TLSInfo?.TrustRoot ?? '');
}

async function readGivenRoot(
  context: CommandContext,
  { rotate, caCert, caKey }: CaFlags,
  signal: AbortSignal,
): Promise<object | undefined> {
  if (caCert === undefined && caKey === undefined) return undefined;
  if (rotate !== true) throw usageError('--ca-cert and --ca-key need --rotate');
  if (caCert === undefined || caKey === undefined)
    throw usageError('give both --ca-cert and --ca-key: external CAs are not supported');
  const read = (flag: string, path: string): Promise<string> =>
    readPem(context, { flag, path, bytesMax: pemBytesMax }, signal);
  return {
    SigningCACert: await read('--ca-cert', caCert),
    SigningCAKey: await read('--ca-key', caKey),
  };
}

/** Waits until the rotation is complete and every node that is up trusts only the new root. @returns the swarm then */
function awaitRotation(
  context: CommandContext,
  { quiet = false }: CaFlags,
  signal: AbortSignal,
): Promise<Sparse<Swarm>> {
  const observe = async (): Promise<Observation<Sparse<Swarm>>> => {
    const swarm = await getDocker(context.api, '/swarm', signal);
    const nodes = (await getDocker(context.api, '/nodes', signal)) ?? [];
    const isRotating = swarm?.RootRotationInProgress === true;
    const fields: readonly (keyof TlsInfo)[] = isRotating
      ? ['CertIssuerPublicKey']
      : ['CertIssuerPublicKey', 'TrustRoot'];
    const behind = nodes.filter((node) =>
      fields.some(
        (field) => (node?.Description?.TLSInfo?.[field] ?? '') !== (swarm?.TLSInfo?.[field] ?? ''),
      ),
    );
    if (!isRotating && behind.every((node) => node?.Status?.State === 'down')) {
      if (behind.length > 0)
        context.err(
          `Nodes that are down get a new certificate when they return: ${namesOf(behind)}\n`,
        );
      return { result: swarm ?? {} };
    }
    const phase = isRotating ? 'have a new certificate' : 'trust only the new root';
    const waiting = behind.length === 0 ? '' : `; waiting for ${namesOf(behind)}`;
    const line = `${nodes.length - behind.length}/${nodes.length} nodes ${phase}${waiting}`;
    return { lines: new Map(quiet ? [] : [['nodes', line]]), result: undefined };
  };
  return waitFor(
    context,
    { observe, advice: () => checkWith('status --json | grep RootRotation') },
    signal,
  );
}

function namesOf(nodes: readonly Sparse<Node>[]): string {
  const names = nodes.map((node) => node?.Description?.Hostname || (node?.ID ?? ''));
  const more = names.length > 5 ? ` and ${names.length - 5} more` : '';
  return printable(names.slice(0, 5).join(', ')) + more;
}
