/** Thrown when simulated code uses a non-deterministic API. */
export class TripwireError extends Error {
  constructor(name: string) {
    super(`simulated code used ${name}`);
    this.name = 'TripwireError';
  }
}

const bannedFunctions = ['setTimeout', 'setInterval', 'setImmediate', 'fetch'] as const;

/**
 * Traps the real clock, randomness and network: any use throws and calls `touched`.
 *
 * Returns a function that removes the traps. Only simulated code may run until then, so do not
 * yield to the event loop in between.
 */
export function armTripwires(touched: (name: string) => void): () => void {
  const ban = (name: string): (() => never) => {
    return () => {
      touched(name);
      throw new TripwireError(name);
    };
  };
  const restores = [
    replace(globalThis, 'Date', tripwireDate(ban('Date'))),
    replace(Temporal, 'Now', new Proxy({}, { get: ban('Temporal.Now') })),
    replace(Math, 'random', ban('Math.random')),
    replace(performance, 'now', ban('performance.now')),
    replace(AbortSignal, 'timeout', ban('AbortSignal.timeout')),
    replace(process, 'hrtime', ban('process.hrtime')),
    ...bannedFunctions.map((name) => replace(globalThis, name, ban(name))),
  ];
  return () => {
    for (const restore of restores) restore();
  };
}

/** A `Date` that accepts explicit times but traps reads of the current time. */
function tripwireDate(present: () => never): unknown {
  return new Proxy(Date, {
    construct: (target, values: unknown[]): object =>
      values.length === 0 ? present() : (Reflect.construct(target, values) as object),
    apply: present,
    get: (target, name) => (name === 'now' ? present : (Reflect.get(target, name) as unknown)),
  });
}

function replace(owner: object, name: string, value: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => {
    if (before === undefined) Reflect.deleteProperty(owner, name);
    else Object.defineProperty(owner, name, before);
  };
}
