import { attempt, isShoalError, type ShoalError } from '../../../common/pure/errors.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import { withoutEnvDetails } from '../../../common/pure/access/private-text.ts';
import type { PlanNote, StackPlan } from '../../../proto/http/stacks.ts';
import type { PendingView } from '../../store/pending-view.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';
import type { StackCopy } from '../../../proto/gen/objects.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';

/** A plan while it is computed: its notes, and a private view on which its changes are tried. */
export class PlanDraft {
  readonly stack: string;
  readonly errors: PlanNote[] = [];
  readonly warnings: PlanNote[] = [];
  questions: StackPlan['Questions'] = [];
  readonly creates: StackPlan['Creates'][number][] = [];
  /** Computes the change of each of `creates`, followed by the other changes that the staging makes. */
  readonly creations: ((view: StoreView) => Change<unknown>)[] = [];
  /** The record that a deploy of a stack of `--data-from` stores. */
  copy: StackCopy | undefined;
  readonly #scratch: PendingView;

  constructor(stack: string, scratch: PendingView) {
    this.stack = stack;
    this.#scratch = scratch;
  }

  ask(...question: Parameters<typeof planQuestion>): void {
    this.questions = [...this.questions, planQuestion(...question)];
  }

  /** For the way out of a bad release, which needs no `--accept`. */
  askForYes(...question: Parameters<typeof planQuestion>): void {
    this.questions = [...this.questions, { ...planQuestion(...question), Consent: undefined }];
  }

  /** The store with the changes that were tried so far. */
  get view(): StoreView {
    return this.#scratch;
  }

  apply({ reads, claims, ops }: Change<unknown>): void {
    const refusal = this.#scratch.add({
      id: `plan-${this.#scratch.size}`,
      minLevel: 0,
      reads,
      claims,
      ops,
    });
    invariant(refusal === undefined, 'a change applies to the view that it was computed on');
  }

  /** Applies what the release will do by itself. */
  assume(op: Change<void>['ops'][number]): void {
    this.apply({ reason: '', reads: [], claims: [], ops: [op], result: undefined });
  }

  /** Tries the creation of a network, secret or config. Returns false after noting its error. */
  create(
    what: StackPlan['Creates'][number],
    compute: (view: StoreView) => Change<unknown>,
  ): boolean {
    const change = attempt(() => compute(this.view));
    if (isShoalError(change)) {
      this.errors.push({ Message: `${what.Kind} ${what.Name}: ${errorText(change)}` });
      return false;
    }
    this.apply(change);
    this.creates.push(what);
    this.creations.push(compute);
    return true;
  }
}

/** An error's message, with the names that Docker's texts take from its fields, and without a variable's value. */
export function errorText({ code, message, fields }: ShoalError): string {
  const { kind, ref, name, port, service, userKind, userId } = fields;
  if (code === 'portConflict') return `port ${port} is taken by the service ${service}`;
  if (code === 'nameConflict') return `another ${kind} has the name ${name}`;
  if (code === 'notFound' && kind !== undefined) return `${kind} ${ref} not found`;
  return userKind === undefined
    ? withoutEnvDetails(message)
    : `${message} by ${userKind} ${userId}`;
}
