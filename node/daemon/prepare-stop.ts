import { packageVersion } from '../../common/platform/package-version.ts';
import type { Agent } from '../../worker/agent/agent.ts';

/** Prepares the other nodes for the end of this daemon: a restart, an upgrade, or the host's shutdown. */
export async function prepareStop(
  agent: Pick<Agent, 'handOverAddresses' | 'announce'> | undefined,
  runningVersion: string,
  isShuttingDown: boolean,
): Promise<void> {
  // The proxy serves through a plain restart, but the daemon of another version replaces it.
  if (isShuttingDown || packageVersion() !== runningVersion) await agent?.handOverAddresses();
  // The managers wait longer for a returning node, which is in vain if its containers end too.
  if (!isShuttingDown) await agent?.announce('returning');
}
