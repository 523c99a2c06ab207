import type { Commands } from '../../common/ports/commands.ts';
import { lastingRefusal } from '../../common/pure/errors.ts';
import { parseIpv6 } from '../../common/pure/net/ipv6.ts';
import { isPublicAddress } from '../../common/pure/net/public-address.ts';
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

/**
 * Whether a new swarm encrypts: as `wanted` says, or else if the data path address `address` is public.
 * @throws ShoalError `failedPrecondition` if it should, and this host cannot
 */
export async function chooseEncryption(
  commands: Commands,
  { address, wanted }: { readonly address: string; readonly wanted: boolean | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  if (!(wanted ?? isPublicAddress(address))) return false;
  const error = await probeEncryption(commands, address, signal);
  if (error === '') return true;
  if (wanted) throw lastingRefusal(`this node cannot run an encrypted swarm: ${error}`);
  throw lastingRefusal(
    `${address} is a public address, and this node cannot encrypt the traffic between nodes: ${error}. To send that traffic in clear, run "shoal init --no-encrypt", or start the daemon with SHOAL_DEFAULT_ENCRYPTION=off`,
  );
}
