import type { CollectedSpec, Sample } from '../../common/ports/metrics.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { RouteCertificate } from '../../proto/http/routes.ts';

const expiry: CollectedSpec = {
  name: 'shoal_http_certificate_expiry_timestamp_seconds',
  help: 'When the certificate of a host of the HTTP routes expires.',
  type: 'gauge',
  labels: ['domain', 'source'],
};
const start: CollectedSpec = {
  name: 'shoal_http_certificate_start_timestamp_seconds',
  help: 'When the certificate of a host became valid, if it comes from a secret.',
  type: 'gauge',
  labels: ['domain', 'source'],
};
const problem: CollectedSpec = {
  name: 'shoal_http_certificate_problem',
  help: '1 while the certificate of a host is missing or expired, or has an error; 0 otherwise.',
  type: 'gauge',
  labels: ['domain', 'source'],
};

export function* certificateSamples(all: Iterable<RouteCertificate>): Iterable<Sample> {
  for (const { Host, Source, State, ValidFrom, ExpiresAt, Error } of all) {
    const labels = { domain: Host, source: Source.startsWith('secret:') ? 'secret' : Source };
    yield { spec: problem, labels, value: Number(State !== 'valid' || Error !== undefined) };
    const expiresMs = parseRfc3339(ExpiresAt ?? '');
    if (expiresMs !== undefined) yield { spec: expiry, labels, value: expiresMs / 1000 };
    const startMs = parseRfc3339(ValidFrom ?? '');
    if (startMs !== undefined) yield { spec: start, labels, value: startMs / 1000 };
  }
}
