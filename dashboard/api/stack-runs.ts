import { type Signal, signal } from '@preact/signals';

import { shortList } from '../../common/pure/text/phrases.ts';
import type { Tone } from '../model/health.ts';
import { type Client, messageOf } from './client.ts';
import { changeStack, type StackVerb } from './stack-lifecycle.ts';

interface Notice {
  readonly tone: Tone;
  /** Follows the stack's name. */
  readonly text: string;
}

const words = {
  stop: { doing: 'stopping', done: 'stopped' },
  start: { doing: 'starting', done: 'started' },
  restart: { doing: 'restarting', done: 'restarted' },
} as const;

/** Follows the stops, starts and restarts that this tab has asked for. */
export class StackRuns {
  /** By the name of the stack. */
  readonly notices: Signal<ReadonlyMap<string, Notice>> = signal(new Map());
  readonly #client: Client;
  readonly #active = new Map<string, { abort: AbortController; ended: Promise<void> }>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Returns the function that stops following. */
  watch(): () => void {
    return () => {
      for (const { abort } of this.#active.values()) abort.abort(new Error('you were logged out'));
    };
  }

  /** Replaces the stack's run in progress, so that a start that hangs can be stopped. */
  async begin(name: string, verb: StackVerb): Promise<void> {
    for (let old = this.#active.get(name); old; old = this.#active.get(name)) {
      old.abort.abort(new Error(`a ${verb} was requested`));
      await old.ended;
    }
    const abort = new AbortController();
    const ended = this.#run(name, verb, abort.signal).finally(() => this.#active.delete(name));
    this.#active.set(name, { abort, ended });
  }

  dismiss(name: string): void {
    this.#show(name, undefined);
  }

  async #run(name: string, verb: StackVerb, aborted: AbortSignal): Promise<void> {
    const { doing, done } = words[verb];
    const warnings = new Set<string>();
    const onNodeDown = (node: string): void => {
      warnings.add(`The node ${node} is down, so its containers may not have stopped.`);
    };
    const onWait = (names: readonly string[]): void => {
      const awaited = names.length > 0 ? `, and waits for ${shortList(names)}` : '';
      this.#show(name, { tone: 'busy', text: `is ${doing}${awaited}.` });
    };
    try {
      onWait([]);
      await changeStack({ client: this.#client, signal: aborted, onWait, onNodeDown }, name, verb);
      const text = [`has ${done}.`, ...warnings].join(' ');
      this.#show(name, { tone: warnings.size > 0 ? 'warn' : 'good', text });
    } catch (error) {
      const text = `has not finished ${doing}: ${messageOf(error)}.`;
      this.#show(name, { tone: 'bad', text });
    }
  }

  #show(name: string, notice: Notice | undefined): void {
    const notices = new Map(this.notices.value);
    if (notice === undefined) notices.delete(name);
    else notices.set(name, notice);
    this.notices.value = notices;
  }
}
