// The only module that recognises Shoal's sentences. It reads what a node sends or stores without a code: releases before 0.4.0,
// a cluster below level 4, and the fields whose texts swarm mode has fixed. A pattern describes a released text, so never change one.

/** The code of a task's error that has one of swarm mode's texts. */
export function swarmErrorCode(error: string): 'unhealthy' | 'exited' | undefined {
  if (error.endsWith('unhealthy container')) return 'unhealthy';
  return error.startsWith('task: non-zero exit') ? 'exited' : undefined;
}

/** The code of the scheduler's explanation; undefined for a wait that ends by itself. */
export function unplacedCode(explanation: string): 'no-node' | 'extra-replica' | undefined {
  if (explanation.startsWith('an extra replica does not start')) return 'extra-replica';
  return explanation.includes('no suitable node') ? 'no-node' : undefined;
}
