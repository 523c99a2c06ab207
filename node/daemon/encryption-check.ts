import type { Commands } from '../../common/ports/commands.ts';
import { lastingRefusal } from '../../common/pure/errors.ts';
import { parseIpv6 } from '../../common/pure/ipv6.ts';
import { errorOf } from '../../common/run/failures.ts';
import { WireGuardDevices } from '../../worker/network/encryption/wireguard-devices.ts';
import { probeOverlay } from '../../worker/network/probe.ts';

/** Why this host cannot encrypt its traffic at the data path address `address`, or empty. It leaves the host unchanged. */
export async function probeEncryption(
  commands: Commands,
  address: string,
  signal: AbortSignal,
): Promise<string> {
  if (parseIpv6(address) !== undefined)
    return 'the tunnels need an IPv4 address: give one with --data-path-addr';
  const error = await errorOf(new WireGuardDevices(commands, '').probe(signal), signal);
  if (error) return error.message;
  return await probeOverlay(commands, signal);
}

/** @throws ShoalError `failedPrecondition` if this host cannot be the first node of an encrypted swarm */
export async function requireEncryption(
  commands: Commands,
  address: string,
  signal: AbortSignal,
): Promise<void> {
  const error = await probeEncryption(commands, address, signal);
  if (error !== '') throw lastingRefusal(`this node cannot run an encrypted swarm: ${error}`);
}
