// The id that clients get for an exec in a task: the engine's 64 hex digits, then the task id in hex. Any manager can therefore route the
// exec's requests without keeping state, and clients that expect hex digits accept the id.

export function joinExecId(engineId: string, taskId: string): string {
  return engineId + taskId.replaceAll(/./g, (letter) => letter.charCodeAt(0).toString(16));
}

/** Returns undefined for any other id, such as that of a local exec. */
export function splitExecId(
  id: string,
): { readonly engineId: string; readonly taskId: string } | undefined {
  if (!/^[0-9a-f]{64}(?:[0-9a-f]{2})+$/.test(id)) return undefined;
  const taskId = id
    .slice(64)
    .replaceAll(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)));
  return { engineId: id.slice(0, 64), taskId };
}
