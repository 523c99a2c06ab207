import type { VirtualClock } from './fakes/virtual-clock.ts';

/** Advances virtual time one timer at a time until `call` settles, and returns its result. */
export async function drive<T>(clock: VirtualClock, call: Promise<T>): Promise<T> {
  let isOver = false;
  const end = (): void => {
    isOver = true;
  };
  call.then(end, end);
  await clock.settle();
  while (!isOver && (await clock.step())) await clock.settle();
  return await call;
}
