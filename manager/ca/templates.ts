import { apiCommonName } from '../../common/pure/access/api-roles.ts';
import {
  certificateBackdateMs,
  earliestTimeMs,
} from '../../common/pure/cluster/certificate-policy.ts';
import type { ClusterId, NodeId } from '../../common/pure/ids.ts';
import type { CertificateTemplate } from './port.ts';

const hourMs = 3_600_000;
const yearMs = 365 * 24 * hourMs;

/** Lifetime of a root CA certificate. */
const rootYears = 20;
/** The start of 2026. A root's lifetime counts from no earlier time, in case the clock is far behind. */
const rootStartMinMs = 1_767_225_600_000;
/** Default lifetime of a node certificate: 90 days. */
export const defaultNodeCertificateMs: number = 90 * 24 * hourMs;

/** Returns the certificate template for a new root CA. */
export function rootTemplate(nowMs: number): CertificateTemplate {
  return {
    subject: { commonName: 'swarm-ca', organizationalUnit: '', organization: '' },
    // Nothing renews a root, so one that a clock in the future has made must be valid today.
    notBeforeMs: Math.min(earliestTimeMs, nowMs - certificateBackdateMs),
    notAfterMs: Math.max(nowMs, rootStartMinMs) + rootYears * yearMs,
    isAuthority: true,
    dnsNames: [],
  };
}

export interface NodeCertificateRequest {
  readonly nodeId: NodeId;
  readonly clusterId: ClusterId;
  readonly role: 'manager' | 'worker';
  /** A manager's Raft id; 0 for a worker. */
  readonly raftId: number;
  readonly nowMs: number;
  readonly validityMs: number;
}

/**
 * Returns the certificate template for a node. The cluster chooses all of its content; the node
 * supplies only the key.
 */
export function nodeTemplate(request: NodeCertificateRequest): CertificateTemplate {
  const role = `swarm-${request.role}`;
  return {
    subject: {
      commonName: request.nodeId,
      organizationalUnit: role,
      organization: request.clusterId,
    },
    notBeforeMs: request.nowMs - certificateBackdateMs,
    notAfterMs: request.nowMs + request.validityMs,
    isAuthority: false,
    dnsNames: [role, request.nodeId, ...(request.raftId === 0 ? [] : [raftName(request.raftId)])],
  };
}

/** The DNS name that binds a raft id to its certificate: `raft-` and 12 hexadecimal digits. */
function raftName(raftId: number): string {
  return `raft-${raftId.toString(16).padStart(12, '0')}`;
}

interface ApiCertificateRequest {
  /** Host names and IP addresses. */
  readonly names: readonly string[];
  readonly nowMs: number;
  readonly validityMs: number;
}

/** A server or client certificate of the remote API. Its subject has no role and no cluster id, so no node accepts it as a peer's. */
export function apiTemplate(request: ApiCertificateRequest): CertificateTemplate {
  return {
    subject: { commonName: apiCommonName, organizationalUnit: '', organization: '' },
    notBeforeMs: request.nowMs - certificateBackdateMs,
    notAfterMs: request.nowMs + request.validityMs,
    isAuthority: false,
    dnsNames: request.names,
  };
}
