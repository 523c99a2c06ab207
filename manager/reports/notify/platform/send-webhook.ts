import type { WebhookRequest, WebhookResult } from '../port.ts';

const untrusted =
  'the certificate is not trusted: its chain is incomplete, or the managers lack its CA in NODE_EXTRA_CA_CERTS';

const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: 'the connection was closed without a response',
  ENOTFOUND: 'the host name is unknown',
  EAI_AGAIN: 'the host name could not be looked up',
  ERR_INVALID_URL: 'the URL is not valid',
  CERT_HAS_EXPIRED: 'the certificate has expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'the certificate is for another host',
  DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
  SELF_SIGNED_CERT_IN_CHAIN: untrusted,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
};

/** Implements `SendWebhook`, with one connection for each request. */
export async function sendWebhook(
  { method, url, headers, body }: WebhookRequest,
  signal: AbortSignal,
): Promise<WebhookResult> {
  const { request } = /^https:/i.test(url) ? await import('node:https') : await import('node:http');
  const options = { method, headers: { 'user-agent': 'shoal', ...headers }, signal, agent: false };
  try {
    return await new Promise((resolve, reject) => {
      const sent = request(url, options, (response) => {
        resolve({ status: response.statusCode ?? 0 });
        response.destroy();
      });
      // After a response with the status 101, Node.js emits only `close`.
      sent.on('error', reject).on('close', reject).end(body);
    });
  } catch (error) {
    if (error instanceof URIError) return { error: 'the URL is not valid' };
    // The messages of Node.js name the host or the URL, so only the code is used.
    const code = (error as NodeJS.ErrnoException | undefined)?.code ?? 'no valid response';
    return { error: reasons[code] ?? `the request failed (${code})` };
  }
}
