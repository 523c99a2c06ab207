import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { NotifierApi } from '../../../proto/ports/notifier-api.ts';
import { encodeBase64 } from '../../../common/pure/base64.ts';
import { parseDuration } from '../../../common/pure/duration.ts';
import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/reason-formats.ts';
import {
  Facet,
  newNotifier,
  newNotifierSpec,
  newNotifierState,
  newNotifierTest,
  Table,
} from '../../../proto/gen/objects.ts';
import {
  notifierTypes,
  type NewNotifier,
  type NotifierInfo,
  type NotifierRequest,
} from '../../../proto/http/notifiers.ts';
import { currentRow, stateWrite } from '../../reports/notify/state.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { createOp, deleteOp, readOf } from '../../store/ops.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { StoreView } from '../../store/view.ts';
import { submitAnyway, submitChange, type SubmitParts } from '../../proposer/submit.ts';
import type { CaParts } from './ca-update.ts';

const notifiersMax = 10;
const urlLengthMax = 2048;
const holdMsMax = 86_400_000;
/** Captures the scheme, the host and the port. Everything else in a URL may be a credential. */
const urlPattern =
  /^((?:http|smtp)s?:\/\/)(?:[^/?#\\]*@)?([\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?(?:[/?#].*)?$/i;
/** An unencoded `/`, `?` or `#` in a password would make the login pass for the host, so a path is refused. */
const mailUrlPattern = /^smtps?:\/\/(?:[^:/?#]+:[^/?#]+@)?[^@/?#]+\/?$/i;
const addressPattern = /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}@[a-z\d][a-z\d.-]{0,188}$/i;
const recipientsMax = 20;

interface NotifierParts extends SubmitParts {
  readonly ca: Pick<CaParts, 'clock' | 'entropy'>;
}

/** The use cases of notifiers on one manager. Errors repeat no invalid input, because a URL may be in the wrong field. */
export class NotifierControl implements NotifierApi {
  readonly #parts: NotifierParts;

  constructor(parts: NotifierParts) {
    this.#parts = parts;
  }

  async add(context: RequestContext, request: NotifierRequest): Promise<NewNotifier> {
    const { Name: id, Type: type, URL: url, From: mailFrom = '', To: mailTo = [] } = request;
    checkName(id);
    if (!notifierTypes.some((known) => known === type))
      throw invalid(`the type must be one of ${notifierTypes.join(', ')}`);
    if (type === 'email') checkMail(url, mailFrom, mailTo);
    else if (/^smtp/i.test(url) || mailFrom !== '' || mailTo.length > 0)
      throw invalid('a mail server, --from and --to need --type email');
    checkUrl(url);
    const signingKey = type === 'json' ? this.#parts.ca.entropy.bytes(32) : new Uint8Array();
    const holdMs = holdMsOf(request);
    const spec = newNotifierSpec({ type, url, signingKey, holdMs, mailFrom, mailTo });
    await submitChange(this.#parts, context, (view) => {
      if (view.row(Table.notifiers, id) !== undefined)
        throw new ShoalError(
          'conflict',
          `notifier ${id} exists: remove it first, or choose another name`,
        );
      if (view.rows(Table.notifiers).length >= notifiersMax) {
        throw new ShoalError(
          'limitExceeded',
          `the cluster has ${notifiersMax} notifiers, which is the limit: remove one first`,
        );
      }
      const state = newNotifierState({ releasesAfterMs: view.clusterMs });
      return {
        reason: reasonAs('notifier', id, 'was added'),
        reads: [readOf({ table: Table.notifiers, key: id, facet: Facet.row }, 0)],
        claims: [],
        ops: [createOp({ kind: 'notifier', value: newNotifier({ id, spec, state }) })],
        result: undefined,
        needsFreshView: true,
      };
    });
    const SigningSecret = type === 'json' ? `whsec_${encodeBase64(signingKey)}` : undefined;
    return { Name: id, SigningSecret };
  }

  async list({ signal }: RequestContext): Promise<readonly NotifierInfo[]> {
    const { proposer } = this.#parts;
    await proposer.barrier(signal);
    return proposer.view.rows(Table.notifiers).map(({ id, spec, state }) => {
      const [, scheme, host, port] = urlPattern.exec(spec.url) ?? [];
      return {
        Name: id,
        Type: spec.type,
        Origin: `${scheme}${host}${port === undefined ? '' : `:${port}`}`,
        ...(spec.type === 'email' && { From: spec.mailFrom, To: spec.mailTo }),
        HoldSeconds: spec.holdMs / 1000,
        Queued: state.queue.length,
        Error: state.error,
      };
    });
  }

  remove(context: RequestContext, name: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => {
      const { id, rowVersion } = findNotifier(view, name);
      return {
        reason: reasonAs('notifier', id, 'was removed'),
        reads: [readOf({ table: Table.notifiers, key: id, facet: Facet.row }, rowVersion)],
        claims: [],
        ops: [deleteOp(Table.notifiers, id)],
        result: undefined,
      };
    });
  }

  /** The request goes through the store, so that the leader sends the test as it sends every message. */
  async test(context: RequestContext, name: string): Promise<void> {
    const { proposer, newSetId, ca } = this.#parts;
    const test = newNotifierTest({ id: `msg_${newSetId()}` });
    const tested = await submitChange(this.#parts, context, (view) => {
      const row = findNotifier(view, name);
      if (isRehearsal(view)) throw refused('this cluster is a rehearsal, so it calls no notifier');
      return {
        ...stateWrite(row, reasonAs('notifierTest', name), { test }),
        claims: [],
        result: row,
      };
    });
    await proposer.barrier(context.signal);
    for (; ; await ca.clock.sleep(100, context.signal)) {
      // If a later test has replaced this one, its result counts for both.
      const latest = currentRow(proposer.view, tested)?.state.test;
      if (latest === undefined) throw new ShoalError('notFound', `notifier ${name} was removed`);
      if (latest.error !== '')
        throw new ShoalError('unavailable', `the test of notifier ${name} failed: ${latest.error}`);
      if (latest.isDone) return;
    }
  }
}

function findNotifier(view: StoreView, name: string): NotifierRow {
  checkName(name);
  const row = view.row(Table.notifiers, name);
  if (row === undefined) throw new ShoalError('notFound', `notifier ${name} not found`);
  return row;
}

function checkName(name: string): void {
  if (/^[a-z\d][\w.-]{0,62}$/i.test(name)) return;
  throw invalid(
    'the name of a notifier starts with a letter or a digit, and has up to 63 letters, digits, ".", "_" or "-"',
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
  try {
    decodeURIComponent(url);
  } catch {
    throw invalid('the URL has an invalid percent-encoding: write %25 for a percent sign');
  }
  if (from === '' || to.length === 0 || to.length > recipientsMax)
    throw invalid(`the type email needs --from, and --to for 1 to ${recipientsMax} recipients`);
  if (![from, ...to].every((address) => addressPattern.test(address)))
    throw invalid('--from and each --to take one plain ASCII address, such as ops@example.com');
}

function holdMsOf({ Type, Hold = '' }: NotifierRequest): number {
  if (Type === 'heartbeat') {
    if (Hold !== '') throw invalid('a heartbeat has no hold time: it is called every minute');
    return 0;
  }
  const holdMs = Math.round((parseDuration(Hold || '1m') ?? Infinity) / 1e6);
  if (holdMs > holdMsMax)
    throw invalid('the hold time must be a duration of up to 24h, such as 30s or 5m');
  return holdMs;
}
