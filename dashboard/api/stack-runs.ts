import { type Signal, signal } from '@preact/signals';

import { shortList } from '../../proto/http/doctor-report.ts';
import type { Tone } from '../model/health.ts';
import { type Client, messageOf } from './client.ts';
import { changeStack, type StackVerb } from './stack-lifecycle.ts';

interface Notice {
  readonly tone: Tone;
  /** Follows the stack's name. */
  readonly text: string;
}

const keyPrefix = 'shoal.unfinished.';
const mayBeStopped = 'If its page shows stopped services, press Start there.';
const words = {
  stop: { doing: 'stopping', done: 'stopped', risk: 'Services may still run.' },
  start: { doing: 'starting', done: 'started', risk: mayBeStopped },
  restart: { doing: 'restarting', done: 'restarted', risk: mayBeStopped },
} as const;

/**
 * The stops, starts and restarts of this tab. Each keeps a warning in local storage until it has
 * succeeded, so that the user learns of an interruption even after the browser has crashed.
 */
export class StackRuns {
  /** By the name of the stack. */
  readonly notices: Signal<ReadonlyMap<string, Notice>> = signal(new Map());
  readonly #client: Client;
  readonly #active = new Map<string, { abort: AbortController; ended: Promise<void> }>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Shows the stored warnings and guards the tab. Returns the function that aborts all runs. */
  watch(): () => void {
    const guard = (event: Event): void => {
      if (this.#active.size > 0) event.preventDefault();
    };
    const load = ({ key }: { readonly key: string | null }): void => {
      if (!key?.startsWith(keyPrefix)) return;
      const text = localStorage.getItem(key);
      this.#show(key.slice(keyPrefix.length), text === null ? undefined : { tone: 'warn', text });
    };
    for (const key of Object.keys(localStorage)) load({ key });
    addEventListener('storage', load);
    addEventListener('beforeunload', guard);
    return () => {
      removeEventListener('storage', load);
      removeEventListener('beforeunload', guard);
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
    localStorage.removeItem(keyPrefix + name);
    this.#show(name, undefined);
  }

  async #run(name: string, verb: StackVerb, aborted: AbortSignal): Promise<void> {
    const { doing, done, risk } = words[verb];
    const key = keyPrefix + name;
    const warnings = new Set<string>();
    const onNodeDown = (node: string): void => {
      warnings.add(`The node ${node} is down, so its containers may not have stopped.`);
    };
    const onWait = (names: readonly string[]): void => {
      const awaited = names.length > 0 ? `, and waits for ${shortList(names)}` : '';
      this.#show(name, { tone: 'busy', text: `is ${doing}${awaited}. Keep this tab open.` });
    };
    try {
      localStorage.setItem(
        key,
        `has not finished ${doing}: its tab was closed, reloaded or is still busy. ${risk}`,
      );
      onWait([]);
      await changeStack({ client: this.#client, signal: aborted, onWait, onNodeDown }, name, verb);
      localStorage.removeItem(key);
      const text = [`has ${done}.`, ...warnings].join(' ');
      this.#show(name, { tone: warnings.size > 0 ? 'warn' : 'good', text });
    } catch (error) {
      const text = `has not finished ${doing}: ${messageOf(error)}. ${risk}`;
      this.#show(name, { tone: 'bad', text });
      localStorage.setItem(key, text);
    }
  }

  #show(name: string, notice: Notice | undefined): void {
    const notices = new Map(this.notices.value);
    if (notice === undefined) notices.delete(name);
    else notices.set(name, notice);
    this.notices.value = notices;
  }
}
