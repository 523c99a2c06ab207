import type { ServiceShape } from './service-shape.ts';

/** How long an operation with an unknown outcome may still take effect, in virtual milliseconds. */
const lateMs = 60_000;

/** What is known of one service: it is there as this, or it is not there. */
export type ServiceState =
  | { readonly kind: 'absent' }
  | { readonly kind: 'present'; readonly shape: ServiceShape };

export const absent: ServiceState = { kind: 'absent' };

interface Possible {
  readonly state: ServiceState;
  /** Until when the state may still come about; undefined = it is the last one that is certain. */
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
  /** Everything that a service may ever have been asked to be, as JSON. */
  readonly #asked = new Map<string, Set<string>>();

  names(): readonly string[] {
    return [...this.#possible.keys()];
  }

  /** The operation was answered. */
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
   * Records a read and returns whether the state is allowed. `isBack` is true if the service
   * reports a rollback.
   */
  read(name: string, found: ServiceState, isBack: boolean, nowMs: number): boolean {
    const possible = this.#of(name);
    const match = possible.find(
      // It may have come about in time, and be seen only now.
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

  /** States that the service may have. */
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
