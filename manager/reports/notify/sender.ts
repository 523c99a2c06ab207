import { backoffMs } from '../../../common/pure/backoff.ts';
import { withoutOutput } from '../../../common/pure/access/private-text.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type {
  NotifierState,
  NotifierTest,
  QueuedNotification,
} from '../../../proto/gen/objects.ts';
import { hasQuorum } from '../../leader/jobs.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { LeaderWriter, LeaderWriterParts } from '../../leader/leader-writer.ts';
import { mailOf, webhookRequest } from './formats.ts';
import { envelopeOf, testMessage } from './message.ts';
import type { Outcome, Transports } from './port.ts';
import { openProblems, settleMs } from './problem-tracker.ts';
import { currentRow, stateWrite } from './state.ts';

const requestMs = 10_000;
/** Mail servers look the client up before they greet, and scan a message before they accept it. */
const mailMs = 30_000;
const heartbeatMs = 60_000;
const retry = { firstMs: 5000, maxMs: 300_000 };
/** This many failures in a row are a problem. */
const failuresMin = 3;
/** A message that fails is given up at this age. */
const giveUpMs = 86_400_000;
/** These statuses refuse the message itself. It is given up early, because it holds back the later ones. */
const refusals: ReadonlySet<number> = new Set([400, 413, 422]);

const healthy = { error: '', failingSinceMs: 0 };

export interface SenderParts extends LeaderWriterParts, Transports {}

/** Delivers the messages of one notifier in order, or calls its heartbeat URL, during one leader term. */
export class Sender {
  /** Notify it when the notifier's row changes. */
  readonly changed: Wakeup = new Wakeup();
  readonly #parts: SenderParts;
  readonly #writer: LeaderWriter;
  readonly #notifier: NotifierRow;
  #failures = 0;
  /** The earliest time of the next attempt, on the monotonic clock. */
  #nextMs: number;

  constructor(
    parts: SenderParts,
    writer: LeaderWriter,
    notifier: NotifierRow,
    termStartMs: number,
  ) {
    this.#parts = parts;
    this.#writer = writer;
    this.#notifier = notifier;
    // Leaders that last too briefly to report a problem must not tell a monitor that all is well.
    this.#nextMs = notifier.spec.type === 'heartbeat' ? termStartMs + settleMs : -Infinity;
  }

  /** Runs until the notifier is removed or `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    let { specVersion } = this.#notifier;
    for (let row = this.#row; row !== undefined && !signal.aborted; row = this.#row) {
      const { spec, state } = row;
      // An update may have fixed what made the deliveries fail.
      if (row.specVersion !== specVersion && spec.type !== 'heartbeat') this.#nextMs = -Infinity;
      specVersion = row.specVersion;
      const durationMs = this.#nextMs - clock.nowMs();
      if (state.test?.isDone === false) await this.#test(state.test, signal);
      else if (spec.type !== 'heartbeat' && state.queue.length === 0)
        await this.changed.wait(signal);
      else if (durationMs > 0) await this.changed.waitUpTo({ clock, durationMs, signal });
      else if (state.queue[0] === undefined) await this.#beat(signal);
      else await this.#deliver(state.queue[0], signal);
    }
  }

  get #row(): NotifierRow | undefined {
    return currentRow(this.#parts.proposer.view, this.#notifier);
  }

  async #deliver(message: QueuedNotification, signal: AbortSignal): Promise<void> {
    const outcome = await this.#attempt(message, signal);
    if (outcome === undefined) return;
    const dequeue = (state: NotifierState, change: Partial<NotifierState>): Change =>
      state.queue[0]?.id === message.id ? { ...change, queue: state.queue.slice(1) } : undefined;
    if (outcome.error === '' || outcome.isPartial === true) {
      this.#failures = 0;
      const sent = (state: NotifierState): Change =>
        dequeue(state, this.#health(state, outcome.error));
      await this.#update('was sent a message', sent, signal);
      return;
    }
    this.#nextMs = this.#parts.clock.nowMs() + backoffMs(retry, this.#failures);
    await this.#noteFailure(outcome.error, signal);
    const isOld = this.#writer.nowMs - message.queuedAtMs >= giveUpMs;
    if (this.#failures < failuresMin || !(isOld || outcome.isRefused === true)) return;
    const giveUp = (state: NotifierState): Change => dequeue(state, { lost: state.lost + 1 });
    await this.#update('lost a message', giveUp, signal);
  }

  async #beat(signal: AbortSignal): Promise<void> {
    const startMs = this.#parts.clock.nowMs();
    const outcome = await this.#attempt({ id: '', json: '' }, signal);
    if (outcome === undefined) return;
    this.#nextMs = startMs + heartbeatMs;
    if (outcome.error !== '') return await this.#noteFailure(outcome.error, signal);
    this.#failures = 0;
    await this.#update('works again', ({ error }) => (error === '' ? undefined : healthy), signal);
  }

  async #test(test: NotifierTest, signal: AbortSignal): Promise<void> {
    const envelope = envelopeOf(this.#parts.proposer.view, this.#notifier.id, this.#writer.nowMs);
    const open = openProblems(this.#row?.state.problems ?? []).length;
    const json = JSON.stringify(testMessage(envelope, open));
    const outcome = await this.#attempt({ id: test.id, json }, signal);
    if (outcome === undefined) return;
    const { error } = outcome;
    if (error === '') {
      this.#failures = 0;
      if (this.#notifier.spec.type !== 'heartbeat') this.#nextMs = -Infinity;
    }
    const done = { ...test, isDone: true, error };
    const isReported = error === '' || this.#notifier.spec.type === 'email';
    const finish = (state: NotifierState): Change =>
      state.test?.id === test.id && !state.test.isDone
        ? { test: done, ...(isReported && this.#health(state, error)) }
        : undefined;
    await this.#update(error === '' ? 'passed its test' : 'failed its test', finish, signal);
  }

  async #noteFailure(error: string, signal: AbortSignal): Promise<void> {
    this.#failures += 1;
    if (this.#failures < failuresMin) return;
    const fail = (state: NotifierState): Change =>
      state.error === error ? undefined : this.#health(state, error);
    await this.#update(`fails: ${error}`, fail, signal);
  }

  #health({ failingSinceMs }: NotifierState, error: string): Partial<NotifierState> {
    return error === '' ? healthy : { error, failingSinceMs: failingSinceMs || this.#writer.nowMs };
  }

  /** Sends one request. Returns undefined without sending if this leader has no quorum. */
  async #attempt(
    message: Pick<QueuedNotification, 'id' | 'json'>,
    signal: AbortSignal,
  ): Promise<Outcome | undefined> {
    const { clock, sendWebhook, sendMail } = this.#parts;
    const spec = (await hasQuorum(this.#parts, signal)) ? this.#row?.spec : undefined;
    if (spec === undefined) return undefined;
    // The stored queue may hold messages in which an earlier release has quoted a task's output.
    const shown = { ...message, json: withoutOutput(message.json) };
    const durationMs = spec.type === 'email' ? mailMs : requestMs;
    const result = await withDeadline({ clock, durationMs, signal }, async (inner) => {
      const sent = await (spec.type === 'email'
        ? sendMail(mailOf(spec, shown), inner)
        : sendWebhook(webhookRequest(spec, shown, clock.wallMs()), inner));
      const isLate = inner.aborted && 'error' in sent && sent.error !== '';
      if ('explainsTimeout' in sent) return sent;
      return isLate ? { error: `no response came within ${durationMs / 1000} s` } : sent;
    });
    signal.throwIfAborted();
    if ('error' in result) return result;
    return { error: statusError(result.status), isRefused: refusals.has(result.status) };
  }

  /** Changes the stored state, unless `change` returns undefined. */
  async #update(
    predicate: string,
    change: (state: NotifierState) => Change,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#writer.write(() => {
      const row = this.#row;
      const fields = row && change(row.state);
      return row && fields && stateWrite(row, reasonAs('notifier', row.id, predicate), fields);
    }, signal);
  }
}

type Change = Partial<NotifierState> | undefined;

function statusError(status: number): string {
  if (status >= 200 && status < 300) return '';
  const isRedirect = status >= 300 && status < 400;
  return `the response had the status ${status}${isRedirect ? ', and redirects are not followed' : ''}`;
}
