import { timingSafeEqual } from 'node:crypto';

import type { Clock } from '../../common/ports/clock.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { JoinRequest } from '../../proto/ports/node-control.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { parseJoinToken, rootDigestText } from '../../manager/ca/join-token.ts';
import { toPem } from '../../manager/ca/pem.ts';
import { newestLevel } from '../../manager/store/levels.ts';
import { newJoinRequest, newRootRequest, newTrust } from '../../proto/gen/managers.ts';
import type { JoinResponse } from '../../proto/gen/managers.ts';
import { NodeRole, type NodeAvailability } from '../../proto/gen/specs.ts';
import { joiningClient } from '../../proto/rpc/managers.ts';
import {
  certificateDer,
  certificateDigest,
  certificateFault,
  succeedsRoots,
} from '../identity/certificate.ts';
import { dataKeyBytes } from '../identity/identity.ts';
import type { NodeKey } from '../identity/node-key.ts';
import type { Credentials, Identity } from '../roles/identity.ts';
import {
  checkDataPath,
  chooseJoinAddress,
  hostPortText,
  invalidField,
  parseListenAddress,
  parseRemoteAddress,
  type HostPort,
  type Interfaces,
} from './addresses.ts';
import { clockFault, isClockFault } from './certificates/clock-fault.ts';
import type { ClusterNets } from './cluster-net.ts';
import { maxJoinRemotes } from './config.ts';

/** A join starts no further round after this many late attempts in a row without any response, or this many in all. */
const maxSilentAttempts = 4;
const maxLateAttempts = 24;
const tokenNeeded = 'A valid join token is necessary to join this cluster';

/** The validated parameters of `swarm join`. */
export interface JoinPlan {
  readonly listen: HostPort;
  /** The advertise address. If undefined, the manager uses the connection's source address. */
  readonly advertise: HostPort | undefined;
  /** `--data-path-addr`, or empty. */
  readonly dataPath: string;
  readonly remotes: readonly HostPort[];
  readonly token: string;
  /** The expected digest of the root CA certificate, from the join token. */
  readonly rootDigest: string;
  readonly availability: NodeAvailability;
  /** Why the host cannot encrypt its traffic, or empty. Absent until the host has been probed. */
  readonly encryptionError?: string;
}

export interface JoinParts {
  readonly nets: Pick<ClusterNets, 'dialJoin'>;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Log;
}

/**
 * Validates a join request without contacting a manager. @throws ShoalError `invalidArgument
 * {field}`
 */
export function planJoin(request: JoinRequest, interfaces: Interfaces): JoinPlan {
  const listen = parseListenAddress(request.listenAddress, interfaces);
  const advertise = chooseJoinAddress(request.advertiseAddress, listen, interfaces);
  checkDataPath(request.dataPathAddress, 0, interfaces);
  if (request.remoteAddresses.length === 0)
    throw invalidField('RemoteAddrs', 'at least 1 RemoteAddr is required to join');
  if (request.remoteAddresses.length > maxJoinRemotes) {
    throw invalidField(
      'RemoteAddrs',
      `too many remote addresses: give up to ${String(maxJoinRemotes)}; any one manager of the swarm is enough`,
    );
  }
  // A pasted token may have spaces, a carriage return or a line break in it.
  const tokenText = request.token.replaceAll(/\s/g, '');
  if (tokenText === '') throw invalidField('JoinToken', tokenNeeded);
  const token = parseJoinToken(tokenText);
  if (token === undefined) throw invalidField('JoinToken', 'invalid join token');
  return {
    listen,
    advertise,
    dataPath: request.dataPathAddress,
    remotes: request.remoteAddresses.map(parseRemoteAddress),
    token: tokenText,
    rootDigest: token.rootDigest,
    availability: request.availability,
  };
}

/**
 * Asks each given manager in turn to admit this node, and again for as long as one is alive but slow. Writes nothing to disk.
 *
 * The private key never leaves the node. The token's secret is sent only
 * after the cluster's root CA matches the digest in the token.
 * @throws ShoalError `invalidArgument {field: JoinToken}`; `unavailable` if no manager admitted the
 *   node; or the cluster's own error
 */
export async function enrol(
  parts: JoinParts,
  { plan, key }: Pick<Attempt, 'plan' | 'key'>,
  { signal, advanced }: Pick<RequestContext, 'signal' | 'advanced'>,
): Promise<Identity> {
  const limit = { clock: parts.clock, durationMs: limits.joinAttemptMs, signal };
  const failures = new Map<string, ShoalError>();
  let advice = '; check the addresses, and that the port can be reached from here';
  let silent = 0;
  let late = 0;
  let hasResponse = false;
  const open = new Set(plan.remotes.map(hostPortText));
  const tryAt = async (address: string): Promise<Identity | undefined> => {
    const attempt = { plan, key, address };
    let isAlive = false;
    try {
      const rootPem = await withStallLimit(limit, (inner) => fetchRoot(parts, attempt, inner));
      isAlive = true;
      return await withStallLimit(limit, (inner) => askToJoin(parts, attempt, rootPem, inner));
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error) || !isOfOneManager(error)) throw error;
      parts.log.at('warn', 'cannot join through this manager', { address, error });
      if (isClockFault(error)) advice = '';
      failures.set(address, error);
      // A manager cannot tell a slow leader from none, and closes the connection of a slow caller.
      if (isLate(error) || (isAlive && !isClockFault(error)))
        [silent, late] = [silent + 1, late + 1];
      else open.delete(address);
      hasResponse ||= isAlive && isLate(error);
      return undefined;
    }
  };
  while (open.size > 0 && silent < maxSilentAttempts && late < maxLateAttempts) {
    for (const address of open) {
      const identity = await tryAt(address);
      advanced?.();
      if (identity !== undefined) return identity;
    }
    if (hasResponse) [silent, hasResponse] = [0, false];
  }
  const causes = [...failures].map(([address, { message }]) => `${address} (${message})`);
  throw new ShoalError(
    'unavailable',
    `no manager accepted the join request: ${causes.join(', ')}${advice}`,
  );
}

/**
 * True if the join may succeed on another manager. Every attempt uses the same key, so a node that
 * is admitted twice is still one node.
 */
function isOfOneManager({ facts, code }: ShoalError): boolean {
  return facts.retry === 'later' || facts.retry === 'safe' || code === 'unknownOutcome';
}

/** True if the connection or the response took too long, as it may on a busy machine. */
function isLate(error: unknown): boolean {
  if (!isShoalError(error)) return false;
  // A late response to a keepalive ping drops the connection.
  if (error.fields['dropped'] === true) return true;
  return (
    error.code === 'timeout' || error.code === 'unknownOutcome' || error.fields['late'] === true
  );
}

interface Attempt {
  readonly plan: JoinPlan;
  readonly key: NodeKey;
  readonly address: string;
}

async function askToJoin(
  parts: JoinParts,
  { plan, key, address }: Attempt,
  trustRootPem: string,
  signal: AbortSignal,
): Promise<Identity> {
  await using channel = parts.nets.dialJoin(address, trustRootPem);
  const request = newJoinRequest({
    levelMax: newestLevel,
    token: plan.token,
    canEncrypt: plan.encryptionError === '',
    encryptionError: plan.encryptionError ?? '',
    publicKey: key.publicKey,
    availability: plan.availability,
    address: plan.advertise?.host ?? '',
    port: (plan.advertise ?? plan.listen).port,
  });
  const response = await translated(joiningClient(channel).join(request, { signal }));
  const dataKey = parts.entropy.bytes(dataKeyBytes);
  return identityOf(response, { plan, key, dataKey, trustRootPem });
}

/**
 * Fetches the cluster's root CA, verifies it against the token's digest, and checks the clock skew.
 */
async function fetchRoot(
  { nets, clock }: JoinParts,
  { plan, address }: Attempt,
  signal: AbortSignal,
): Promise<string> {
  await using channel = nets.dialJoin(address);
  const { trustRootPem, wallMs } = await joiningClient(channel).root(newRootRequest({}), {
    signal,
  });
  const digest = Buffer.from(rootDigestText(certificateDigest(trustRootPem)));
  const expected = Buffer.from(plan.rootDigest);
  if (digest.length !== expected.length || !timingSafeEqual(digest, expected)) {
    throw invalidField(
      'JoinToken',
      `remote CA does not match fingerprint. Expected: ${hexOfBase36(plan.rootDigest)}`,
    );
  }
  const fault = clockFault({ ownMs: clock.wallMs(), managerMs: wallMs });
  if (fault !== undefined) throw fault;
  // The token's digest covers only the first certificate, so any further ones must not be trusted.
  return toPem('CERTIFICATE', certificateDer(trustRootPem));
}

/** Translates a rejected join token into Docker's error text. */
async function translated(answer: Promise<JoinResponse>): Promise<JoinResponse> {
  try {
    return await answer;
  } catch (error) {
    if (!isShoalError(error, 'unauthenticated')) throw error;
    throw new ShoalError('invalidSpec', tokenNeeded, {
      fields: { field: 'JoinToken' },
      cause: error,
    });
  }
}

/**
 * Builds the node's identity from a join response. @throws ShoalError `corrupt` if the response is
 * invalid
 */
function identityOf(
  response: JoinResponse,
  own: Pick<Attempt, 'plan' | 'key'> & Pick<Identity, 'dataKey' | 'trustRootPem'>,
): Identity {
  const { plan, key, dataKey, trustRootPem } = own;
  const credentials = readCredentials(response, key, trustRootPem);
  const advertise = {
    host: plan.advertise?.host ?? response.address,
    port: (plan.advertise ?? plan.listen).port,
  };
  return {
    nodeId: asId(response.nodeId),
    clusterId: asId(response.clusterId),
    ...credentials,
    hasLog: false,
    dataKey,
    advertiseAddress: hostPortText(advertise),
    dataPath: plan.dataPath,
    listenAddress: hostPortText(plan.listen),
  };
}

/**
 * Validates the certificate that the cluster issued for `key`, and that the offered roots succeed
 * `trustRootPem`.
 * @throws ShoalError `corrupt` if either check fails
 */
export function readCredentials(
  response: JoinResponse,
  key: NodeKey,
  trustRootPem: string,
): Credentials {
  const { nodeId, clusterId, role, raftId, founderRaftId } = response;
  const { trust = newTrust({ rootsPem: trustRootPem }) } = response;
  if (!succeedsRoots(trustRootPem, trust))
    throw new ShoalError(
      'corrupt',
      'the root CA from the manager is not a successor of the root CA of this node',
    );
  const isRotating = trust.rootsPem.lastIndexOf('-----BEGIN') > 0;
  const chain = [response.certificateDer, ...(isRotating ? trust.crossSignedDer.slice(-1) : [])];
  const certificatePem = chain.map((der) => toPem('CERTIFICATE', der)).join('');
  const isManager = role === NodeRole.manager;
  const fault =
    nodeId === '' || clusterId === '' || (isManager && (raftId === 0 || founderRaftId === 0))
      ? 'lacks a node, cluster or Raft id'
      : certificateFault(certificatePem, key.publicKey, trust.rootsPem);
  if (fault !== undefined)
    throw new ShoalError('corrupt', `the certificate from the manager ${fault}`);
  return {
    role: isManager ? 'manager' : 'worker',
    raftId: isManager ? raftId : 0,
    founderRaftId: isManager ? founderRaftId : 0,
    incarnation: Math.max(1, response.incarnation),
    certificatePem,
    privateKeyPem: key.privateKeyPem,
    // The response may predate autolock, so an empty unlock key in it never turns off a manager's
    // key encryption. Only the manager's own store does that.
    ...(isManager && response.unlockKey === '' ? {} : { unlockKey: response.unlockKey }),
    trustRootPem: trust.rootsPem,
    managers: response.managers.map(({ nodeId: id, address, raftId: number }) => ({
      nodeId: asId(id),
      address,
      raftId: number,
    })),
  };
}

function hexOfBase36(text: string): string {
  let value = 0n;
  for (const digit of text) value = value * 36n + BigInt(Number.parseInt(digit, 36));
  return value.toString(16).padStart(64, '0');
}
