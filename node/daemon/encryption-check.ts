import type { Commands } from '../../common/ports/commands.ts';
import { isShoalError, lastingRefusal } from '../../common/pure/errors.ts';
import { WireGuardDevices } from '../../worker/network/encryption/wireguard-devices.ts';
import { probeOverlay } from '../../worker/network/probe.ts';

/** Why this host cannot encrypt its traffic, or empty. It leaves the host unchanged. */
export async function probeEncryption(commands: Commands, signal: AbortSignal): Promise<string> {
  try {
    await new WireGuardDevices(commands, '').probe(signal);
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    return error.message;
  }
  return await probeOverlay(commands, signal);
}

/** @throws ShoalError `failedPrecondition` if this host cannot be the first node of an encrypted swarm */
export async function requireEncryption(commands: Commands, signal: AbortSignal): Promise<void> {
  const error = await probeEncryption(commands, signal);
  if (error !== '') throw lastingRefusal(`this node cannot run an encrypted swarm: ${error}`);
}
