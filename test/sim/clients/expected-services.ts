import type { ServiceShape } from './service-shape.ts';

/** How long an operation with an unknown outcome may still take effect, in virtual milliseconds. */
const lateMs = 60_000;

/** A possible state of one service: absent, or present with the given settings. */
export type ServiceState =
  | { readonly kind: 'absent' }
  | { readonly kind: 'present'; readonly shape: ServiceShape };

export const absent: ServiceState = { kind: 'absent' };

interface Possible {
  readonly state: ServiceState;
  /**
   * The virtual time until which an unanswered operation may still produce this state; undefined
   * for the last confirmed state.
   */
  readonly untilMs: number | undefined;
}

/**
 * The states in which a sole writer may find its services: the last acknowledged one, that of an
 * unanswered operation, or an earlier one restored by a rollback.
 *
 * A response settles all earlier operations, because each operation names the version that it
 * expects.
 */
export class ExpectedServices {
  readonly #possible = new Map<string, readonly Possible[]>();
  /** Every state that the client has ever requested for each service, as JSON, by service name. */
  readonly #asked = new Map<string, Set<string>>();

  names(): readonly string[] {
    return [...this.#possible.keys()];
  }

  /** Records a confirmed state of a service, which rules out all other possible states. */
  acknowledged(name: string, state: ServiceState): void {
    this.#note(name, state);
    this.#possible.set(name, [{ state, untilMs: undefined }]);
  }

  /** Records an operation whose outcome is unknown. */
  unanswered(name: string, state: ServiceState, nowMs: number): void {
    this.#note(name, state);
    this.#possible.set(name, [...this.#of(name), { state, untilMs: nowMs + lateMs }]);
  }

  /**
   * Records the state that a read found for a service, and returns whether that state is allowed.
   * `isBack` is true if the service reports a rollback.
   */
  read(name: string, found: ServiceState, isBack: boolean, nowMs: number): boolean {
    const possible = this.#of(name);
    const match = possible.find(
      // Expired states match too: the operation may have taken effect in time and be observed only
      // now.
      ({ state }) => isSame(state, found),
    );
    if (match === undefined) {
      const wasAsked = this.#asked.get(name)?.has(JSON.stringify(found)) ?? false;
      if (!isBack || !wasAsked) return false;
      this.acknowledged(name, found);
      return true;
    }
    if (match.untilMs !== undefined) {
      this.acknowledged(name, found);
      return true;
    }
    const open = possible.filter((item) => item.untilMs === undefined || item.untilMs >= nowMs);
    this.#possible.set(name, open);
    return true;
  }

  /** The states that the service may currently be in, given the client's operations. */
  states(name: string): readonly ServiceState[] {
    return this.#of(name).map(({ state }) => state);
  }

  #note(name: string, state: ServiceState): void {
    const asked = this.#asked.get(name) ?? new Set<string>();
    this.#asked.set(name, asked.add(JSON.stringify(state)));
  }

  #of(name: string): readonly Possible[] {
    return this.#possible.get(name) ?? [{ state: absent, untilMs: undefined }];
  }
}

function isSame(left: ServiceState, right: ServiceState): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
