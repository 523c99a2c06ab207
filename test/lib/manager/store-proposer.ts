import type { NodeId, SetId } from '../../../common/pure/ids.ts';
import { asId } from '../../../common/pure/ids.ts';
import { actorName } from '../../../common/ports/identity.ts';
import type { ProposerPort, SetOutcome, SetRequest } from '../../../manager/proposer/port.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { StoreFixture } from './store-fixture.ts';

type Answer = (set: SetRequest, signal: AbortSignal) => Promise<SetOutcome> | SetOutcome;

/**
 * A proposer that applies change sets directly to a local store, unless the test has scripted their
 * outcomes.
 */
export class StoreProposer implements ProposerPort {
  readonly fixture: StoreFixture;
  /** All change sets that were submitted to the proposer, in order. */
  readonly requests: SetRequest[] = [];
  readonly #answers: Answer[] = [];
  #sets = 0;
  /** The number of read barriers that callers have requested. */
  barriers = 0;
  #barrier: Promise<void> | undefined;
  #stale: StoreView | undefined;

  constructor(fixture: StoreFixture = new StoreFixture()) {
    this.fixture = fixture;
  }

  get view(): StoreView {
    return this.#stale ?? this.fixture.view;
  }

  /** Serves the stale `view` until the next barrier or outcome, like a lagging follower. */
  lagAt(view: StoreView): void {
    this.#stale = view;
  }

  readonly newSetId = (): SetId => {
    this.#sets += 1;
    return asId<'set'>(`proposed-${this.#sets}`);
  };

  /** Calls `handler` with the events of each applied entry, as a manager does. */
  readonly subscribe = (handler: (events: readonly StoreEvent[]) => void): (() => void) => {
    const watcher = this.fixture.store.watch(undefined, () => {
      for (let take = watcher.take(); take.kind === 'events'; take = watcher.take()) {
        handler(take.events);
      }
    });
    return () => {
      watcher.close();
    };
  };

  /**
   * Scripts the outcome of the next submitted change set. The set is not applied, unless the
   * `answer` function applies it.
   */
  answerOnce(answer: SetOutcome | Answer): void {
    this.#answers.push(typeof answer === 'function' ? answer : () => answer);
  }

  /** Holds back the next submitted change set until the returned function is called. */
  holdOnce(): () => void {
    const gate = Promise.withResolvers<void>();
    this.answerOnce(async (set) => {
      await gate.promise;
      return this.commit(set);
    });
    return gate.resolve;
  }

  /** Blocks read barriers until the returned function is called. */
  holdBarriers(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#barrier = promise;
    return resolve;
  }

  async submit(set: SetRequest, signal: AbortSignal): Promise<SetOutcome> {
    signal.throwIfAborted();
    this.requests.push(set);
    this.#stale = undefined;
    const answer = this.#answers.shift();
    return answer === undefined ? this.commit(set) : await answer(set, signal);
  }

  async barrier(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.barriers += 1;
    await this.#barrier;
    this.#stale = undefined;
  }

  /** Applies a change set to the store as its own Raft entry. */
  commit(set: SetRequest): SetOutcome {
    const { outcome } = this.fixture.apply({ ...set, actor: actorName(set.actor) });
    if (outcome.kind === 'done') return { kind: 'done', revision: outcome.revision };
    return { kind: 'refused', refusal: outcome.refusal };
  }
}

/** Casts a string to the `NodeId` type. */
export function nodeId(text: string): NodeId {
  return asId<'node'>(text);
}
