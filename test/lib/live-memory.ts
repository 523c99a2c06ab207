import { Session } from 'node:inspector/promises';

/** The heap and the array buffers of this process that survive a full garbage collection. */
export async function liveMegabytes(): Promise<number> {
  const session = new Session();
  session.connect();
  // The second collection waits until the buffers that the first one found are freed.
  for (let round = 0; round < 2; round++) await session.post('HeapProfiler.collectGarbage');
  session.disconnect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}
