import { proveKey } from '../../../common/platform/tls/key-proof.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { toPem } from '../../../manager/ca/pem.ts';
import { newReissueRequest, newRootRequest, newTrust } from '../../../proto/gen/managers.ts';
import type { Trust } from '../../../proto/gen/managers.ts';
import { joiningClient } from '../../../proto/rpc/managers.ts';
import { certificateDer, certificateFacts, succeedsRoots } from '../../identity/certificate.ts';
import { nodeKeyOf } from '../../identity/node-key.ts';
import type { Credentials, Identity } from '../../roles/identity.ts';
import type { ClusterNets } from '../cluster-net.ts';
import { readCredentials } from '../joining.ts';
import { clockFault, isClockFault } from './clock-fault.ts';

export interface ReissueParts {
  readonly identity: Identity;
  readonly nets: Pick<ClusterNets, 'dialJoin'>;
  /** `--managers`: manager addresses (host:port) to try besides the address book. */
  readonly managersAt: readonly string[];
  readonly localManager: () => RpcChannel | undefined;
  readonly clock: Clock;
}

/** A manager whose roots this node can verify. */
interface Issuer {
  readonly address: string;
  readonly trust: Trust;
  readonly clockFault: ShoalError | undefined;
}

/**
 * Replaces a certificate that has expired or is not valid yet, by proof of its key.
 *
 * The other managers are asked first, because only they know of a removal or a new setting. If none can respond, this node's manager signs
 * from its own log: that is how a cluster returns whose managers have all expired.
 * @throws ShoalError `notFound` if the node was removed; see also `isRefusal`
 */
export async function reissue(parts: ReissueParts, signal: AbortSignal): Promise<Credentials> {
  const issuers = await findIssuers(parts, signal);
  try {
    return await askInTurn(parts, issuers, signal);
  } catch (error) {
    const local = parts.localManager();
    const isOwnClockWrong = issuers.length > 0 && issuers.every((one) => one.clockFault);
    if (!isShoalError(error) || isVerdict(error) || isOwnClockWrong || local === undefined)
      throw error;
    return await ask(parts, local, signal);
  }
}

/**
 * Like `reissue`, for a node that may have been down during a root rotation.
 * @returns undefined if no responding manager has retired this node's root CA
 */
export async function reissueIfRetired(
  parts: ReissueParts,
  signal: AbortSignal,
): Promise<Credentials | undefined> {
  const issuers = (await findIssuers(parts, signal)).filter(({ trust }) => {
    const current = toPem('CERTIFICATE', certificateDer(trust.rootsPem));
    return !parts.identity.trustRootPem.includes(current);
  });
  return issuers.length === 0 ? undefined : await askInTurn(parts, issuers, signal);
}

/** True for a failure that lasts until the operator acts. Its message says how. */
export function isRefusal(error: ShoalError): boolean {
  return isVerdict(error) || isClockFault(error);
}

function isVerdict({ code }: ShoalError): boolean {
  return code === 'notFound' || code === 'failedPrecondition' || code === 'unauthenticated';
}

/** Asks all other managers for their roots. These connections are not authenticated, so only roots that succeed this node's count. */
async function findIssuers(parts: ReissueParts, signal: AbortSignal): Promise<readonly Issuer[]> {
  const { identity, managersAt, nets, clock } = parts;
  const others = identity.managers.filter(({ nodeId }) => nodeId !== identity.nodeId);
  const addresses = new Set([...others.map(({ address }) => address), ...managersAt]);
  addresses.delete(identity.advertiseAddress);
  const find = async (address: string): Promise<Issuer[]> => {
    await using channel = nets.dialJoin(address);
    try {
      const options = { signal, deadlineMs: limits.rpcConnectMs };
      const root = await joiningClient(channel).root(newRootRequest(), options);
      const { trust = newTrust({ rootsPem: root.trustRootPem }), wallMs: managerMs } = root;
      if (!succeedsRoots(identity.trustRootPem, trust)) return [];
      return [{ address, trust, clockFault: clockFault({ ownMs: clock.wallMs(), managerMs }) }];
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return [];
    }
  };
  const found = await Promise.all([...addresses].map(find));
  signal.throwIfAborted();
  return found.flat();
}

async function askInTurn(
  parts: ReissueParts,
  issuers: readonly Issuer[],
  signal: AbortSignal,
): Promise<Credentials> {
  let failure = new ShoalError('unavailable', 'no manager of the swarm responds');
  for (const issuer of issuers) {
    await using channel = parts.nets.dialJoin(issuer.address, issuer.trust.rootsPem);
    try {
      return await ask(parts, channel, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error) || isVerdict(error)) throw error;
      failure = issuer.clockFault ?? error;
    }
  }
  throw failure;
}

async function ask(
  { identity, clock }: ReissueParts,
  channel: RpcChannel,
  signal: AbortSignal,
): Promise<Credentials> {
  const { certificatePem, privateKeyPem, trustRootPem } = identity;
  const der = certificateDer(certificatePem);
  const request = newReissueRequest({ certificateDer: der, proof: proveKey(der, privateKeyPem) });
  // A manager waits for a leader before it signs without one.
  const options = { signal, deadlineMs: limits.joinLeaderMs + limits.joinAttemptMs };
  const response = await joiningClient(channel).reissue(request, options);
  const credentials = readCredentials(response, nodeKeyOf(privateKeyPem), trustRootPem);
  const { notBeforeMs, notAfterMs } = certificateFacts(credentials.certificatePem);
  if (notBeforeMs <= clock.wallMs() && clock.wallMs() <= notAfterMs) return credentials;
  throw new ShoalError('unavailable', 'the new certificate is not valid by the clock of this node');
}
