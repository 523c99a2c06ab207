import type { ServerCall } from '../../common/ports/rpc.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  newCertificateUpdate,
  newServedCertificate,
  type CertificateUpdate,
  type ServedCertificate,
  type WatchCertificatesRequest,
} from '../../proto/gen/certificates.ts';
import { Table } from '../../proto/gen/objects.ts';
import { RouteTls } from '../../proto/gen/specs.ts';
import type { CertificateFeedServer } from '../../proto/rpc/certificates.ts';
import { batches } from '../agents/dispatcher/batches.ts';
import type { ProposerPort } from '../proposer/port.ts';
import { parseUserList } from '../specs/routes/user-list.ts';
import type { StoreView } from '../store/view.ts';
import { formerSecret } from './former-secret.ts';
import { keyPemOf } from './pem-blocks.ts';
import { hostId, stateOf } from './records.ts';
import type { SecretCertificates } from './secret-certificate.ts';
import { certificateSources } from './sources.ts';
import { routesOf } from '../../common/pure/routes/service-routes.ts';

interface FeedParts {
  readonly proposer: Pick<ProposerPort, 'view' | 'barrier'>;
  readonly secrets: SecretCertificates;
  /** Calls `wake` after each change that `affectsCertificates`, and returns a function that stops that. */
  readonly watch: (wake: () => void) => () => void;
  /** Returns a signal that aborts when the session ends. @throws ShoalError `notFound` if it is not the node's current session */
  readonly sessionSignal: (sessionId: string, call: ServerCall) => AbortSignal;
}

type Entries = ReadonlyMap<string, ServedCertificate>;

/** Streams the certificates, challenges and users of routes to the nodes whose sessions this manager holds. The CA's key and the account's key stay here. */
export class CertificateFeed implements CertificateFeedServer {
  readonly #parts: FeedParts;
  /** Shared by all streams. Undefined after a change. */
  #entries: Entries | undefined;

  constructor(parts: FeedParts) {
    this.#parts = parts;
  }

  async *watchCertificates(
    { sessionId }: WatchCertificatesRequest,
    call: ServerCall,
  ): AsyncIterable<CertificateUpdate> {
    const { proposer, secrets, watch, sessionSignal } = this.#parts;
    const session = sessionSignal(sessionId, call);
    const signal = AbortSignal.any([call.signal, session]);
    // A manager that is behind must not take away what the node got from another.
    await proposer.barrier(signal);
    const changed = new Wakeup();
    const invalidate = (): void => {
      this.#entries = undefined;
      changed.notify();
    };
    const stopWatching = watch(invalidate);
    invalidate();
    try {
      let sent: Entries | undefined;
      for (await changed.wait(signal); !signal.aborted; await changed.wait(signal)) {
        const entries = (this.#entries ??= servedCertificates(proposer.view, secrets));
        yield* updates(sent, entries);
        sent = entries;
      }
      session.throwIfAborted();
    } finally {
      stopWatching();
    }
  }
}

function servedCertificates(view: StoreView, secrets: SecretCertificates): Entries {
  const entries = new Map<string, ServedCertificate>();
  for (const [host, { tls, tlsSecret }] of certificateSources(view)) {
    const entry =
      tls === RouteTls.secret
        ? secretEntry(secrets.read(view, tlsSecret))
        : issuedEntry(view, secrets, host);
    if (entry === undefined) continue;
    entries.set(entry.id, { ...entry, hosts: [...(entries.get(entry.id)?.hosts ?? []), host] });
  }
  for (const { guards } of view.servicesWithRoutes().flatMap((row) => routesOf(row.current.spec))) {
    const id = guards?.authSecretId ?? '';
    const secret = entries.has(id) ? undefined : view.row(Table.secrets, id);
    const users = secret && parseUserList(secret.content.data);
    if (Array.isArray(users)) entries.set(id, newServedCertificate({ id, users }));
  }
  return entries;
}

function secretEntry(read: ReturnType<SecretCertificates['read']>): ServedCertificate | undefined {
  if (typeof read === 'string') return undefined;
  const { secretId, chainPem, keyPem } = read;
  return newServedCertificate({ id: `secret/${secretId}`, chainPem, keyPem });
}

function issuedEntry(
  view: StoreView,
  secrets: SecretCertificates,
  host: string,
): ServedCertificate | undefined {
  const id = hostId(host);
  const { chainPem, keyPkcs8, order } = stateOf(view, id);
  const { token = '', keyAuthorization = '' } = order ?? {};
  const former = formerSecret(view, secrets, host);
  if (former !== undefined) {
    const pair = { chainPem: former.chainPem, keyPem: former.keyPem };
    return newServedCertificate({ id, ...pair, token, keyAuthorization });
  }
  if (chainPem === '' && token === '') return undefined;
  const keyPem = chainPem === '' ? '' : keyPemOf(keyPkcs8);
  return newServedCertificate({ id, chainPem, keyPem, token, keyAuthorization });
}

/** Yields the parts of the update from `sent` to `entries`. The first update of a stream is sent even if it is empty. */
function* updates(sent: Entries | undefined, entries: Entries): Iterable<CertificateUpdate> {
  const put = [...entries.values()].filter((entry) => !isSame(sent?.get(entry.id), entry));
  const removed = [...(sent?.keys() ?? [])].filter((id) => !entries.has(id));
  if (sent !== undefined && put.length + removed.length === 0) return;
  for (const { rows } of batches(removed, (id) => id.length))
    if (rows.length > 0) yield newCertificateUpdate({ remove: rows });
  for (const { rows, isLast } of batches(put, bytesOf))
    yield newCertificateUpdate({ put: rows, last: isLast });
}

function isSame(before: ServedCertificate | undefined, after: ServedCertificate): boolean {
  if (before?.chainPem !== after.chainPem || before.token !== after.token) return false;
  return before.hosts.join() === after.hosts.join();
}

function bytesOf({ hosts, chainPem, keyPem, users }: ServedCertificate): number {
  const userBytes = users.reduce(
    (sum, { name, password }) => sum + name.length + password.length + 8,
    0,
  );
  return userBytes + hosts.join().length + chainPem.length + keyPem.length;
}
