// Carries the registries' answers from a plan to its release, which may reach another manager.
import { Table } from '../../../proto/gen/objects.ts';
import type { ImageAnswer, ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import { stalePlan, type StagingParts } from '../release/staging.ts';
import { hashOfText } from './objects.ts';
import { compareText } from '../../store/order.ts';

/**
 * The lookups of one request. The client holds them in between, with a keyed hash: a stack token could otherwise claim that a
 * registry has confirmed an image that only the nodes have.
 */
export class PlanLookups {
  readonly #parts: StagingParts;
  readonly #stack: string;
  readonly #answers: Map<string, ImageAnswer>;

  /** @param sealed the `Lookups` of the accepted plan @throws ShoalError `conflict` unless a plan of this stack has returned it */
  constructor(parts: StagingParts, stack: string, sealed = '') {
    this.#parts = parts;
    this.#stack = stack;
    const json = sealed.slice(sealed.indexOf(' ') + 1);
    if (sealed !== '' && this.#hash(sealed) !== this.#hash(this.#seal(json)))
      throw stalePlan(stack);
    this.#answers = new Map(JSON.parse(json || '[]') as [string, ImageAnswer][]);
  }

  /** Undefined if no registry was asked. */
  get sealed(): string | undefined {
    const answers = [...this.#answers].toSorted(([one], [other]) => compareText(one, other));
    return answers.length === 0 ? undefined : this.#seal(JSON.stringify(answers));
  }

  /** Returns the plan's answer, also if that was a failure, and asks the registry only without one. */
  async ask(
    caller: Pick<ReleaseCaller, 'lookUpImage'>,
    image: string,
    auth: string,
    isPull = false,
  ): Promise<ImageAnswer> {
    const key = this.#hash(JSON.stringify({ image, auth }));
    const answer = this.#answers.get(key) ?? (await caller.lookUpImage(image, auth, isPull));
    return this.#answers.getOrInsert(key, answer);
  }

  #seal(json: string): string {
    return `${this.#hash(`seal ${json}`)} ${json}`;
  }

  #hash(text: string): string {
    const [authority] = this.#parts.proposer.view.rows(Table.authorities);
    const key = authority?.keys.rootKeyPkcs8.join() ?? '';
    return hashOfText(this.#parts, JSON.stringify([key, this.#stack, text]));
  }
}
