import { utf8Length } from '../../../common/pure/text/utf8.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { newQueuedNotification, Table } from '../../../proto/gen/objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import { catchUp, runJobs, watchTables, type Subscribe } from '../../leader/jobs.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { StoreView } from '../../store/view.ts';
import { LeaderWriter, type Write } from '../../leader/leader-writer.ts';
import { FurtherWarnings } from './further-warnings.ts';
import { listProblems, type ProblemSource } from './list-problems.ts';
import { changesMessage, envelopeOf } from './message.ts';
import { isEvent, problemChanges, ProblemTracker, stillOpen } from './problem-tracker.ts';
import { selectNews, selectProblems, wants } from './selection.ts';
import { Sender, type SenderParts } from './sender.ts';
import { currentRow, stateWrite } from './state.ts';
import { newVerdicts } from './verdicts.ts';
import { groupProblems } from '../../../proto/http/problem-groups.ts';

const pollMs = 5000;
/** While a queue is this large, changes wait and become one later message. */
const queueBytesMax = 49_152;

export interface NotificationParts extends SenderParts, ProblemSource {
  readonly subscribe: Subscribe;
}

interface Served {
  readonly notifier: NotifierRow;
  readonly sender: Sender;
  readonly tracker: ProblemTracker;
  readonly warnings: FurtherWarnings;
}

/**
 * Queues messages for the notifiers and runs their senders, during one leader term. One change set
 * stores a message together with what it announces, so that the next leader neither loses nor repeats it.
 */
export class Notifications {
  readonly #parts: NotificationParts;
  readonly #writer: LeaderWriter;
  readonly #startMs: number;
  readonly #served = new Set<Served>();
  readonly #changed = new Wakeup();

  constructor(parts: NotificationParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'notifications');
    this.#startMs = parts.clock.nowMs();
  }

  /** Runs until `signal` aborts. A rehearsal sends nothing. */
  async run(signal: AbortSignal): Promise<void> {
    if (isRehearsal(this.#parts.proposer.view)) return;
    using _ = watchTables(this.#parts.subscribe, [Table.notifiers], () => {
      this.#changed.notify();
      for (const { sender } of this.#served) sender.changed.notify();
    });
    await runJobs(signal, {
      notifiers: (inner, group) => this.#follow(group, inner),
      'problem poll': (inner) => this.#poll(inner),
    });
  }

  /** Starts a sender for each new notifier. */
  async #follow(group: TaskGroup, signal: AbortSignal): Promise<void> {
    const { proposer } = this.#parts;
    while (proposer.view.rows(Table.notifiers).length === 0) await this.#changed.next(signal);
    // The store of a new leader may lack the last deliveries of the previous one.
    await catchUp(this.#parts, signal);
    for (; ; await this.#changed.next(signal)) {
      const known = new Set(
        [...this.#served].map(({ notifier }) => currentRow(proposer.view, notifier)),
      );
      for (const notifier of proposer.view.rows(Table.notifiers)) {
        if (known.has(notifier)) continue;
        const sender = new Sender(this.#parts, this.#writer, notifier, this.#startMs);
        const tracker = new ProblemTracker(this.#startMs);
        const served = { notifier, sender, tracker, warnings: new FurtherWarnings() };
        this.#served.add(served);
        group.spawn('notifier', async (inner) => {
          await sender.run(inner);
          this.#served.delete(served);
        });
      }
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    const takesMessages = ({ spec }: NotifierRow): boolean => spec.type !== 'heartbeat';
    for (; ; await clock.sleep(pollMs, signal)) {
      while (!proposer.view.rows(Table.notifiers).some(takesMessages))
        await this.#changed.next(signal);
      const problems = await listProblems(this.#parts);
      for (const served of this.#served)
        if (problems && takesMessages(served.notifier)) await this.#queue(served, problems, signal);
    }
  }

  async #queue(served: Served, listed: readonly Problem[], signal: AbortSignal): Promise<void> {
    const { proposer, clock, newSetId } = this.#parts;
    const { notifier, tracker, warnings } = served;
    const before = currentRow(proposer.view, notifier);
    if (before === undefined) return;
    const problems = selectProblems(proposer.view, before, listed);
    const time = { nowMs: clock.nowMs(), wallMs: this.#writer.nowMs };
    const due = tracker.observe(before, problems, time);
    const further = warnings.observe(before, problems, time.nowMs);
    if (utf8Length(before.state.queue.map(({ json }) => json).join('')) >= queueBytesMax) return;
    // A chat gets late effects beneath their cause.
    const causes = groupProblems(before.spec.type === 'json' ? [] : problems)
      .filter(({ effects }) => effects.some(({ ID }) => due.has(ID)))
      .flatMap(({ cause, effects }) => [cause, ...effects].filter(({ ID }) => !due.has(ID)));
    const compute = (view: StoreView): Write | undefined => {
      const row = currentRow(view, notifier);
      if (row === undefined) return undefined;
      const { spec, state } = row;
      const wallMs = this.#writer.nowMs;
      const changes = problemChanges(state.problems, { problems, due }, wallMs);
      const { stored, ...news } = newVerdicts(view, state);
      // Once deliveries work again, a message makes up for the lost ones with all open problems.
      const lost = state.error === '' ? state.lost : 0;
      const began =
        lost === 0
          ? [...changes.began, ...stillOpen(changes.stored, [...further, ...causes])]
          : stillOpen(changes.stored, problems);
      if ([began, changes.ended, ...Object.values(news)].flat().length + lost === 0)
        return undefined;
      const next = { ...stored, problems: changes.stored, lost: state.lost - lost };
      const ended = changes.ended.filter(
        ({ id }) => wants(spec, 'recoveries') && (spec.type === 'json' || !isEvent(id)),
      );
      const told = { ...selectNews(view, spec, news), began, ended };
      if (Object.values(told).flat().length + lost === 0)
        return stateWrite(row, reasonAs('notifierSkip', row.id), next);
      const envelope = envelopeOf(view, row.id, wallMs);
      const message = changesMessage(view, envelope, { ...told, stored: changes.stored, lost });
      const json = JSON.stringify(message);
      const queued = newQueuedNotification({ id: `msg_${newSetId()}`, queuedAtMs: wallMs, json });
      const reason = reasonAs('notifier', row.id, `has a new message: ${message.data.Headline}`);
      return stateWrite(row, reason, { ...next, queue: [...state.queue, queued] });
    };
    await this.#writer.write(compute, signal);
    tracker.forget(due);
    warnings.markTold(further);
  }
}
