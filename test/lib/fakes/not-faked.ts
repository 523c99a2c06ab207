/** An asynchronous method of a port that a fake does not model. Calling it fails the test. */
export function notFaked(name: string): () => Promise<never> {
  return () => Promise.reject(new Error(`this fake does not implement ${name}`));
}
