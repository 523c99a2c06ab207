import { limits } from '../../common/pure/limits.ts';

/** Task addresses (about 135 bytes each) after which a decider starts another change set. */
const maxDeciderChunkAddresses = 1000;

/**
 * Splits tasks into chunks that each fit one change set. Every address adds a claim to the set, so
 * tasks on many networks make smaller chunks.
 */
export function* taskChunks<Task>(
  tasks: Iterable<Task>,
  addressesOf: (task: Task) => readonly unknown[],
): Generator<readonly Task[], undefined> {
  let chunk: Task[] = [];
  let addresses = 0;
  for (const task of tasks) {
    chunk.push(task);
    addresses += addressesOf(task).length;
    if (chunk.length < limits.deciderChunkOps && addresses < maxDeciderChunkAddresses) continue;
    yield chunk;
    chunk = [];
    addresses = 0;
  }
  if (chunk.length > 0) yield chunk;
  return undefined;
}
