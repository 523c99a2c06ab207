import { certificateBackdateMs } from '../../../common/pure/cluster/certificate-policy.ts';
import { formatRfc3339, parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import type { RouteCertificate } from '../../../proto/http/routes.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { NodeRow } from '../../store/rows.ts';
import { clusterSubject, nodeSubject, type Finding, type ProblemSources } from './finding.ts';
import { hostsOf } from '../../../common/pure/routes/service-routes.ts';

const dayMs = 86_400_000;
const rootNoticeMs = 90 * dayMs;
/** Only for certificates from secrets. Shoal renews the others, whose whole lifetime may be shorter. */
const secretNoticeMs = 7 * dayMs;
/** How long the first certificate of a host may take. */
const issuingMs = 600_000;
/** A node renews its certificate before only this share of the lifetime is left. */
const overdueShare = 1 / 5;

/** Certificates of routes, nodes and the root CA that have failed or are about to expire. */
export function certificateFindings(sources: ProblemSources): readonly Finding[] {
  const { view, nowMs, certificates } = sources;
  return [
    ...certificates.map((certificate) => ofRoute(certificate, sources)),
    ...view.nodes().map((node) => ofNode(node, nowMs)),
    ofRoot(sources),
  ].filter((finding) => finding !== undefined);
}

function ofRoute(
  certificate: RouteCertificate,
  { view, nowMs }: ProblemSources,
): Finding | undefined {
  const { Host, Source, State, ExpiresAt = '', FailedAt = '', Error } = certificate;
  const isSecret = Source.startsWith('secret:');
  // A rehearsal orders no certificate.
  if (Source === 'auto' && isRehearsal(view)) return undefined;
  const about = {
    kind: 'route-certificate',
    subject: { Type: 'domain', ID: Host, Name: Host },
    remedy: isSecret
      ? 'create a secret with a new certificate, and name it in the label shoal.http.tls'
      : 'remove the cause: Shoal tries again, and "shoal route ls" shows the state',
  } as const;
  const name = `the certificate for ${Host}`;
  if (Error !== undefined)
    return { ...about, cause: `${name}: ${Error}`, sinceMs: parseRfc3339(FailedAt) };
  if (State === 'pending') {
    const writes = view
      .servicesWithRoutes()
      .filter(({ current }) => hostsOf(current.spec).includes(Host))
      .map(({ current }) => current.writtenAtMs);
    const sinceMs = Math.max(...writes) + issuingMs;
    if (writes.length === 0 || nowMs < sinceMs) return undefined;
    return { ...about, cause: `${name} is still pending`, sinceMs };
  }
  const expiresMs = parseRfc3339(ExpiresAt) ?? Infinity;
  const sinceMs = expiresMs - (isSecret ? noticeMs(certificate, expiresMs) : 0);
  if (nowMs < sinceMs) return undefined;
  return { ...about, cause: `${name} ${expiryText(expiresMs, nowMs)}`, sinceMs };
}

/** A short-lived certificate is healthy until its last third. */
function noticeMs({ ValidFrom = '' }: RouteCertificate, expiresMs: number): number {
  return Math.min(secretNoticeMs, Math.round((expiresMs - (parseRfc3339(ValidFrom) ?? 0)) / 3));
}

/** A node that is not ready cannot renew, and is a problem already. */
function ofNode(node: NodeRow, nowMs: number): Finding | undefined {
  const certificate = node.status.description?.certificate;
  if (certificate === undefined || node.status.state !== NodeState.nodeReady) return undefined;
  const { notBeforeMs, notAfterMs } = certificate;
  const lifetimeMs = notAfterMs - notBeforeMs - certificateBackdateMs;
  const sinceMs = Math.round(notAfterMs - lifetimeMs * overdueShare);
  if (nowMs < sinceMs) return undefined;
  return {
    kind: 'node-certificate',
    subject: nodeSubject(node),
    cause: `the certificate of node ${nodeName(node)} is overdue for renewal and ${expiryText(notAfterMs, nowMs)}`,
    remedy: `run "shoal status" on ${nodeName(node)} to see why`,
    sinceMs,
  };
}

function ofRoot({ rootExpiresMs = Infinity, nowMs }: ProblemSources): Finding | undefined {
  const sinceMs = rootExpiresMs - rootNoticeMs;
  if (nowMs < sinceMs) return undefined;
  const cause = `the root CA ${expiryText(rootExpiresMs, nowMs)}`;
  const remedy = 'run "shoal ca --rotate"';
  return { kind: 'root-expiring', subject: clusterSubject, cause, remedy, sinceMs };
}

function expiryText(expiresMs: number, nowMs: number): string {
  const time = formatRfc3339(expiresMs).replace(/\.\d+/, '');
  return `${expiresMs > nowMs ? 'expires' : 'expired'} at ${time}`;
}
