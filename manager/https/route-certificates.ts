import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../common/ports/metrics.ts';
import type { AcmeChange } from '../../proto/ports/route-api.ts';
import type { RpcChannel, RpcHandler, ServerCall } from '../../common/ports/rpc.ts';
import type { NodeId, SetId } from '../../common/pure/ids.ts';
import { newAcmeSettings, type AcmeSettings } from '../../proto/gen/specs.ts';
import type { RouteCertificate } from '../../proto/http/routes.ts';
import { certificateFeedHandlers } from '../../proto/rpc/certificates.ts';
import { catchUp, type Subscribe } from '../leader/jobs.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { StoreView } from '../store/view.ts';
import { changeAcmeSettings } from './acme-settings.ts';
import { challengeBarrier } from './challenge-barrier.ts';
import { CertificateFeed } from './feed.ts';
import { CertificateIssuer } from './issuer.ts';
import { LegoWatch } from './lego-watch.ts';
import { certificateSamples } from './metrics.ts';
import type { HttpsPlatform } from './port.ts';
import { CertificateRecords } from './records.ts';
import { SecretCertificates } from './secret-certificate.ts';
import { affectsCertificates } from './sources.ts';
import { certificateStatuses } from './status.ts';

export interface RouteCertificatesParts {
  readonly platform: HttpsPlatform;
  readonly proposer: ProposerPort;
  readonly subscribe: Subscribe;
  readonly sessionSignal: (sessionId: string, call: ServerCall) => AbortSignal;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly newSetId: () => SetId;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics?: Metrics;
}

/** The certificates of HTTP routes on one manager. Every manager delivers and describes them, and the leader issues them. */
export class RouteCertificates {
  readonly handlers: readonly RpcHandler[];
  readonly secrets: SecretCertificates;
  readonly lego: LegoWatch;
  readonly #parts: RouteCertificatesParts;

  constructor(parts: RouteCertificatesParts) {
    this.#parts = parts;
    this.lego = new LegoWatch({ ...parts, ...parts.platform, view: () => parts.proposer.view });
    this.secrets = new SecretCertificates(parts.platform);
    this.handlers = certificateFeedHandlers(
      new CertificateFeed({ ...parts, secrets: this.secrets, watch: (wake) => this.#watch(wake) }),
    );
  }

  /** Describes the certificates by host. */
  statuses(): ReadonlyMap<string, RouteCertificate> {
    const { proposer, clock } = this.#parts;
    return certificateStatuses(proposer.view, this.secrets, clock.wallMs());
  }

  /** See `changeAcmeSettings`. */
  changeSettings(before: AcmeSettings | undefined, change: AcmeChange): AcmeSettings {
    return changeAcmeSettings(before ?? newAcmeSettings(), change, this.#parts.platform);
  }

  /** Issues certificates and exports their metrics as the leader of `term`, until `signal` aborts. */
  async lead(term: number, signal: AbortSignal): Promise<void> {
    const { proposer, metrics = noMetrics } = this.#parts;
    await catchUp(this.#parts, signal);
    const view = (): StoreView => proposer.view;
    const issuer = new CertificateIssuer({
      ...this.#parts,
      view,
      records: new CertificateRecords(this.#parts, term),
      awaitChallenge: challengeBarrier({ ...this.#parts, view }),
      watch: (wake) => this.#watch(wake),
    });
    const endMetrics = metrics.collector(() => [...certificateSamples(this.statuses().values())]);
    await issuer.run(signal).finally(endMetrics);
  }

  #watch(wake: () => void): () => void {
    return this.#parts.subscribe((events) => {
      if (events.some(affectsCertificates)) wake();
    }, wake);
  }
}
