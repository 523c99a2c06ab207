import type { ProxyCertificate, ProxyCertificates } from '../../../proto/gen/node.ts';
import { wildcardOf } from '../../../common/pure/routes/wildcard.ts';

const challengePath = '/.well-known/acme-challenge/';

/** The proxy's certificates and ACME challenge responses, indexed by host name. They exist only in memory. */
export class CertificateTable {
  #byHost = new Map<string, ProxyCertificate>();
  /** Key authorizations by host and path. */
  #challenges = new Map<string, string>();
  #isLoaded = false;

  /** False until the first `replace`. Until then, a host without a certificate here may have one on the managers. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  replace({ certificates, challenges }: ProxyCertificates): void {
    this.#isLoaded = true;
    this.#byHost = new Map(
      certificates.toReversed().flatMap((entry) => entry.hosts.map((host) => [host, entry])),
    );
    this.#challenges = new Map(
      challenges.map((entry) => [entry.host + challengePath + entry.token, entry.keyAuthorization]),
    );
  }

  /** @param host a lower-case server name. */
  certificateFor(host: string): ProxyCertificate | undefined {
    return this.#byHost.get(host) ?? this.#byHost.get(wildcardOf(host));
  }

  /** Returns the response body if `path` names a pending HTTP-01 challenge of `host`. */
  challengeResponse(host: string, path: string): string | undefined {
    return path.startsWith(challengePath) ? this.#challenges.get(host + path) : undefined;
  }
}
