export interface WebhookRequest {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** The status of the response, or why there is none. `error` contains no part of the URL. */
export type WebhookResult = { readonly status: number } | { readonly error: string };

/** Sends one request. It follows no redirect, reads no body, and returns an `error` when `signal` aborts. */
export type SendWebhook = (request: WebhookRequest, signal: AbortSignal) => Promise<WebhookResult>;
