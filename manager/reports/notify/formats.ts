import { createHmac } from 'node:crypto';

import { counted } from '../../../common/pure/text/phrases.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';
import type { NotifierSpec, QueuedNotification } from '../../../proto/gen/objects.ts';
import type { Notification, NotificationData } from '../../../proto/http/notifiers.ts';
import type { Mail, WebhookRequest } from './port.ts';
import { clipped } from './text.ts';
import { effectLines, groupProblems } from '../../../proto/http/problem-groups.ts';

// The sizes of the entries, which leave room for the last lines. That of `slack` includes the title. Discord takes 2,000
// characters, and ntfy turns more than 4,096 bytes into an attachment.
const slackBytesMax = 1800;
const ntfyBytesMax = 3600;
const lineBytesMax = 700;
/** The webhook paths of Discord and of Mattermost. Both ignore `mrkdwn: false`, and Slack would show their escapes. */
const markdownHooks = /\/webhooks\/[^/]+\/[^/]+\/slack\b|[^/]\/hooks\/\w{26}\b/;

/** Builds the request of one attempt to deliver a message. */
export function webhookRequest(
  { type, url, signingKey }: NotifierSpec,
  { id, json }: Pick<QueuedNotification, 'id' | 'json'>,
  wallMs: number,
): WebhookRequest {
  if (type === 'heartbeat') return { method: 'GET', url, headers: {}, body: '' };
  const post = (body: string, headers: WebhookRequest['headers'] = {}): WebhookRequest => ({
    method: 'POST',
    url,
    headers: { 'content-type': 'application/json', 'webhook-id': id, ...headers },
    body,
  });
  const { data } = JSON.parse(json) as Notification;
  const title = titleOf(data);
  if (type === 'slack') {
    const escape = markdownHooks.test(url) ? inertInMarkdown : inertInSlack;
    const first = escape(title);
    const text = [first, ...linesOf(data, slackBytesMax - first.length, escape)].join('\n');
    const plain = { mrkdwn: false, parse: 'none', unfurl_links: false, unfurl_media: false };
    return post(JSON.stringify({ text, ...plain }));
  }
  if (type === 'ntfy') {
    const body = linesOf(data, ntfyBytesMax, withoutLinks).join('\n');
    const headers = { title: headerText(withoutLinks(title)), ...ntfyUrgency(data) };
    return post(body, { 'content-type': 'text/plain; charset=utf-8', ...headers });
  }
  const seconds = String(Math.floor(wallMs / 1000));
  const signature = createHmac('sha256', signingKey)
    .update(`${id}.${seconds}.${json}`)
    .digest('base64');
  return post(json, {
    'webhook-timestamp': seconds,
    'webhook-signature': `v1,${signature}`,
  });
}

/** Builds the mail of a message. Every attempt has the same `Message-ID`, so that a mailbox can drop a duplicate. */
export function mailOf(
  { url, mailFrom: from, mailTo: to }: NotifierSpec,
  { id, json }: Pick<QueuedNotification, 'id' | 'json'>,
): Mail {
  const { data } = JSON.parse(json) as Notification;
  const messageId = `<${id}${from.slice(from.indexOf('@'))}>`;
  const text = `${linesOf(data, Infinity, withoutLinks).join('\n')}\n`;
  return { url, from, to, messageId, subject: withoutLinks(titleOf(data)), text };
}

/** One line, which may hold a user's text. */
function titleOf({ Cluster, Notifier, Title, Headline = Title }: NotificationData): string {
  return `Shoal (${Notifier})${Cluster ? ` on ${Cluster}` : ''}: ${Headline}`;
}

/** An HTTP header takes only ASCII. ntfy decodes the encoded words of RFC 2047. */
function headerText(text: string): string {
  return /[^ -~]|=\?/.test(text)
    ? `=?UTF-8?B?${new TextEncoder().encode(text).toBase64()}?=`
    : text;
}

function linesOf(
  data: NotificationData,
  bytesMax: number,
  escape: (line: string) => string,
): readonly string[] {
  const { Ended, Releases, Failovers = [], Omitted, OpenCauses = data.Open, Lost } = data;
  const began = groupProblems(data.Began);
  const entries = [
    ...(data.Losses ?? []).map(({ Text }) => [`Data loss: ${Text}`]),
    ...Failovers.map(({ Text }) => [`Failover: ${Text}`]),
    ...Releases.map(({ Text, Undo }) => [`Release: ${Text}`, ...(Undo ? [`  Undo: ${Undo}`] : [])]),
    ...began.map(({ level, cause: { Cause, Remedy, Flapping }, effects }) => [
      `${level === 'critical' ? 'Critical' : 'Warning'}${Flapping ? ', again' : ''}: ${Cause}`,
      ...(Remedy === '' ? [] : [`  To fix: ${Remedy}`]),
      ...effectLines(effects).map((line) => `  ${line}`),
    ]),
    ...groupProblems(Ended).map(({ cause }) => [`Ended: ${cause.Cause}`]),
    ...(data.Images ?? []).map(({ Text }) => [`Image: ${Text}`]),
    ...(data.Tags ?? []).map(({ Text }) => [`Tag: ${Text}`]),
  ].map((lines) => lines.map((line) => clipped(escape(line), lineBytesMax)));
  // Effects are left out first, and remedies before causes.
  const cut = (count: number): string[] => entries.map((lines) => lines.slice(0, count).join('\n'));
  const texts = [Infinity, 4, 2].map(cut).find((all) => utf8Length(all.join('\n')) <= bytesMax);
  let room = bytesMax + 1;
  const shown = (texts ?? cut(1)).filter((entry) => (room -= utf8Length(entry) + 1) >= 0);
  const more = Omitted + entries.length - shown.length;
  return [
    ...shown,
    ...(more > 0 ? [`And ${more} more: run "shoal status".`] : []),
    ...(Lost > 0 ? [`${counted(Lost, 'earlier message')} could not be delivered.`] : []),
    ...(OpenCauses > began.length || began.length + Releases.length === 0
      ? [`Open problems: ${OpenCauses}.`]
      : []),
  ];
}

function inertInSlack(line: string): string {
  return withoutMentions(line)
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;');
}

/** Escapes inline markup, formulas and emoji codes. Users' text never starts a line, so it can form no block. */
function inertInMarkdown(line: string): string {
  return withoutMentions(line).replaceAll(/[\\*_~`|[\]<>&#$]|:(?=[\w+-]+:)/g, String.raw`\$&`);
}

/** A zero-width space breaks the mentions and links that chats find in plain text. */
function withoutMentions(line: string): string {
  return withoutLinks(line).replaceAll(/@(?!sha256:)|<|\](?=[(:[])/gi, '$&\u200B');
}

/** Breaks the URLs that chats, mail clients and ntfy's apps would turn into links. */
function withoutLinks(line: string): string {
  return line.replaceAll(/:(?=\/\/)|\bwww(?=\.)/gi, '$&\u200B');
}

function ntfyUrgency(data: NotificationData): WebhookRequest['headers'] {
  const { Began, Releases, Losses, Failovers } = data;
  if (Losses || Began.some(({ Severity }) => Severity === 'critical'))
    return { priority: 'high', tags: 'rotating_light' };
  const isBad =
    Failovers !== undefined || Began.length > 0 || Releases.some(({ Succeeded }) => !Succeeded);
  return { priority: 'default', tags: isBad ? 'warning' : 'white_check_mark' };
}
