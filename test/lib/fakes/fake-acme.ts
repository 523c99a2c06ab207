import { X509Signer } from '../../../manager/ca/signer/x509-signer.ts';
import { toPem } from '../../../manager/ca/pem.ts';
import { rootTemplate } from '../../../manager/ca/templates.ts';
import type { HttpsRequest, HttpsResponse } from '../../../manager/https/port.ts';
import type { HttpsRig } from '../manager/https-rig.ts';

const base = 'https://ca.test';
const signer = new X509Signer();
const root = await signer.newSelfSigned(rootTemplate(Date.now()));

interface Order {
  readonly host: string;
  readonly replaces: string | undefined;
  authorization: string;
  /** The type of the challenge that was answered. */
  type?: string;
  chainPem?: string;
}

export function acmeResponse(body: unknown, status = 200, headers = {}): HttpsResponse {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  return { status, body: text, headers: { 'replay-nonce': 'n', ...headers } };
}

/** An ACME server on the clock of a rig. It accepts every challenge. */
export class FakeAcme {
  readonly orders: Order[] = [];
  /** The ids of the certificates whose hints were requested. */
  readonly asked: string[] = [];
  lifeMs = 90 * 86_400_000;
  /** Without it, the directory offers no hints. */
  hint: HttpsResponse | undefined;
  /** The response to an order with `replaces`, if that is refused. */
  refusal: HttpsResponse | undefined;
  readonly #rig: HttpsRig;

  private constructor(rig: HttpsRig) {
    this.#rig = rig;
  }

  static async serve(rig: HttpsRig): Promise<FakeAcme> {
    const ca = new FakeAcme(rig);
    rig.request = (request) => ca.#handle(request);
    await rig.configure({ directory: `${base}/directory` });
    return ca;
  }

  async #handle({ url, body = '{"payload":""}' }: HttpsRequest): Promise<HttpsResponse> {
    const [kind, id] = url.split('/').slice(3);
    const payload = JSON.parse(
      Buffer.from(JSON.parse(body).payload, 'base64url').toString() || '{}',
    );
    if (kind === 'directory') {
      const names = ['newNonce', 'newAccount', 'newOrder', ...(this.hint ? ['renewalInfo'] : [])];
      return acmeResponse(Object.fromEntries(names.map((name) => [name, `${base}/${name}`])));
    }
    if (kind === 'newAccount') return acmeResponse({}, 201, { location: `${base}/account` });
    if (kind === 'renewalInfo') {
      this.asked.push(id);
      return this.hint;
    }
    if (kind !== 'newOrder') return acmeResponse(await this.#ofOrder(kind, id, payload));
    const { identifiers, replaces } = payload;
    if (replaces && this.refusal) return this.refusal;
    this.orders.push({ host: identifiers[0].value, replaces, authorization: 'pending' });
    return acmeResponse({}, 201, { location: `${base}/order/${this.orders.length - 1}` });
  }

  async #ofOrder(kind: string, id: string, payload): Promise<unknown> {
    const order = this.orders[Number(id)];
    const link = (name: string) => `${base}/${name}/${id}`;
    if (kind === 'certificate') return order.chainPem;
    if (kind === 'authorization') {
      order.authorization = payload.status ?? order.authorization;
      const status = order.authorization;
      const challenges = ['http-01', 'dns-01'].map((type) => ({
        type,
        status,
        token: `token${id}`,
        url: link(type),
      }));
      return { status, challenges };
    }
    if (kind.endsWith('-01')) Object.assign(order, { type: kind, authorization: 'valid' });
    if (kind === 'finalize') order.chainPem = await this.#sign(order.host, payload.csr);
    const unsigned = order.type ? 'ready' : 'pending';
    return {
      status: order.chainPem ? 'valid' : unsigned,
      authorizations: [link('authorization')],
      finalize: link('finalize'),
      certificate: link('certificate'),
    };
  }

  async #sign(host: string, csr: string): Promise<string> {
    const der = Buffer.from(csr, 'base64url');
    const p256Key = der.subarray(der.indexOf('30593013', 'hex')).subarray(0, 91);
    const notBeforeMs = this.#rig.clock.wallMs();
    const subject = { organization: '', organizationalUnit: '', commonName: 'leaf' };
    const template = {
      subject,
      notBeforeMs,
      notAfterMs: notBeforeMs + this.lifeMs,
      isAuthority: false,
      dnsNames: [host],
    };
    return toPem('CERTIFICATE', await signer.sign(template, new Uint8Array(p256Key), root));
  }
}
