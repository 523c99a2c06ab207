// Checks the settings of a notifier. Errors repeat no invalid input, because a URL may be in the wrong field.
import { unlessThrown, invalid } from '../../../common/pure/errors.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import { isStackPattern } from '../../../common/pure/access/stack-scope.ts';
import type { NotifierSpec } from '../../../proto/gen/objects.ts';
import { notifierEvents, type NotifierSettings } from '../../../proto/http/notifiers.ts';
import { wants } from '../notify/selection.ts';

const urlLengthMax = 2048;
const holdMsMax = 86_400_000;
/** Captures the scheme, the host and the port. Everything else in a URL may be a credential. */
const urlPattern =
  /^((?:http|smtp)s?:\/\/)(?:[^/?#\\]*@)?([\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?(?:[/?#].*)?$/i;
/** An unencoded `/`, `?` or `#` in a password would make the login pass for the host, so a path is refused. */
const mailUrlPattern = /^smtps?:\/\/(?:[^:/?#]+:[^/?#]+@)?[^@/?#]+\/?$/i;
const addressPattern = /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}@[a-z\d][a-z\d.-]{0,188}$/i;
const recipientsMax = 20;
const stacksMax = 50;

/** Applies the settings that are present. @throws ShoalError `invalidArgument` */
export function withSettings(before: NotifierSpec, settings: NotifierSettings): NotifierSpec {
  const { type } = before;
  const { URL: url = before.url, From: mailFrom = before.mailFrom, Hold } = settings;
  const { To: mailTo = before.mailTo, Events = before.events, Stacks = before.stacks } = settings;
  if (type === 'email') checkMail(url, mailFrom, mailTo);
  else if (/^smtp/i.test(url) || mailFrom !== '' || mailTo.length > 0)
    throw invalid('a mail server, --from and --to need --type email');
  checkUrl(url);
  const holdMs = Hold === undefined ? before.holdMs : holdMsOf(type, Hold);
  const events = [...new Set(Events)];
  const stacks = [...new Set(Stacks)];
  const spec = { ...before, url, mailFrom, mailTo, holdMs, events, stacks };
  checkSelection(spec);
  return spec;
}

/** The scheme, the host and the port of a URL. */
export function originOf(url: string): string {
  const [, scheme, host, port] = urlPattern.exec(url) ?? [];
  return `${scheme}${host}${port === undefined ? '' : `:${port}`}`;
}

function checkSelection(spec: NotifierSpec): void {
  const { type, events, stacks } = spec;
  if (type === 'heartbeat' && events.length + stacks.length > 0)
    throw invalid('a heartbeat gets no messages, so it takes neither --events nor --stack');
  if (!events.every((event) => notifierEvents.some((known) => known === event)))
    throw invalid(`each kind of event must be one of ${notifierEvents.join(', ')}`);
  if (wants(spec, 'recoveries') && !wants(spec, 'problems'))
    throw invalid('recoveries are the ends of problems, so add "problems" or "failures"');
  if (stacks.length > stacksMax || !stacks.every(isStackPattern))
    throw invalid(
      `a notifier takes up to ${stacksMax} stacks, each a name or the start of a name followed by *, such as pr-*`,
    );
}

function checkUrl(url: string): void {
  if (url.length > urlLengthMax) throw invalid(`the URL is longer than ${urlLengthMax} characters`);
  if (/[^!-~]/.test(url))
    throw invalid(
      'the URL contains white space or a character that is not ASCII: remove or percent-encode it',
    );
  const [, scheme, , port = '80'] = urlPattern.exec(url) ?? [];
  if (scheme === undefined) throw invalid('the URL must start with https:// or http:// and a host');
  if (Number(port) < 1 || Number(port) > 65_535)
    throw invalid('the port of the URL must be from 1 to 65535');
}

function checkMail(url: string, from: string, to: readonly string[]): void {
  if (!mailUrlPattern.test(url) || !urlPattern.test(url))
    throw invalid(
      'the URL must be smtp://[USER:PASSWORD@]HOST[:PORT], or the same with smtps://; percent-encode special characters of the login',
    );
  if (unlessThrown(() => decodeURIComponent(url)) === undefined)
    throw invalid('the URL has an invalid percent-encoding: write %25 for a percent sign');
  if (from === '' || to.length === 0 || to.length > recipientsMax)
    throw invalid(`the type email needs --from, and --to for 1 to ${recipientsMax} recipients`);
  if (![from, ...to].every((address) => addressPattern.test(address)))
    throw invalid('--from and each --to take one plain ASCII address, such as ops@example.com');
}

function holdMsOf(type: string, hold: string): number {
  if (type === 'heartbeat') {
    if (hold !== '') throw invalid('a heartbeat has no hold time: it is called every minute');
    return 0;
  }
  const holdMs = Math.round((parseDuration(hold || '1m') ?? Infinity) / 1e6);
  if (holdMs > holdMsMax)
    throw invalid('the hold time must be a duration of up to 24h, such as 30s or 5m');
  return holdMs;
}
