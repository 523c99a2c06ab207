import type { WebhookRequest, WebhookResult } from '../port.ts';
import { reasons } from './reasons.ts';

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
