import type { Commands } from '../../common/ports/commands.ts';
import { tunnelDevice } from '../../common/pure/net/data-plane.ts';
import { isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { oldPackages, readVersions } from '../../common/pure/host/host-programs.ts';
import { emptyTableLines, nftLines } from '../dataplane/kernel/nft-script.ts';
import { samplePickers } from '../dataplane/kernel/nft-table.ts';
import { commandError, KernelTools } from './kernel-tools.ts';

/** A sysctl that exists only when the `br_netfilter` module is loaded. */
export const bridgeNetfilterSetting = 'net.bridge.bridge-nf-call-iptables';

/** Why this node cannot run overlay networks, or empty when it can. Changes no network state. */
export async function probeOverlay(commands: Commands, signal: AbortSignal): Promise<string> {
  return (await overlayObstacle(commands, signal))?.message ?? '';
}

/** The error behind `probeOverlay`. Its field `program` or `module` names what is missing. */
export async function overlayObstacle(
  commands: Commands,
  signal: AbortSignal,
): Promise<ShoalError | undefined> {
  const tools = new KernelTools(commands);
  const results = await Promise.allSettled([
    probeVxlan(commands, signal),
    probeNftables(commands, signal),
    tools.output('bridge', ['-V'], signal),
    tools.iptables(['-S', 'FORWARD'], signal),
    probeBridgeNetfilter(tools, signal),
  ]);
  signal.throwIfAborted();
  const failure = results.find((result) => result.status === 'rejected');
  if (failure === undefined) return undefined;
  if (!isShoalError(failure.reason)) throw failure.reason;
  return failure.reason;
}

/**
 * Checks VXLAN support without side effects by requesting a device with an invalid MTU. The kernel
 * checks privileges and the device type before it rejects the MTU.
 */
async function probeVxlan(commands: Commands, signal: AbortSignal): Promise<void> {
  const args = `link add ${tunnelDevice}probe mtu 1 type vxlan id 1 dstport 4789`.split(' ');
  const { stderr } = await commands.run({ program: 'ip', args }, signal);
  if (/MTU|Invalid argument/i.test(stderr)) return;
  if (/not permitted/i.test(stderr)) throw refused('the daemon does not run as root');
  if (/unknown device type|not supported/i.test(stderr)) throw missingModule('vxlan');
  throw commandError('ip', stderr);
}

/**
 * Checks nftables support with `nft -c`: the kernel validates the whole table and commits nothing.
 */
async function probeNftables(commands: Commands, signal: AbortSignal): Promise<void> {
  const pickers = nftLines(
    samplePickers.map((key) => ({ collection: 'picker', key, before: undefined, after: '' })),
  );
  const input = `${[...emptyTableLines('probe'), ...pickers].join('\n')}\n`;
  const result = await commands.run({ program: 'nft', args: ['-c', '-f', '-'], input }, signal);
  if (result.exitCode === 0) return;
  const { stdout } = await commands.run({ program: 'nft', args: ['--version'] }, signal);
  const [old] = oldPackages(readVersions(stdout));
  throw old ? refused(old.problem) : commandError('nft', result.stderr);
}

async function probeBridgeNetfilter(tools: KernelTools, signal: AbortSignal): Promise<void> {
  if ((await tools.sysctls([bridgeNetfilterSetting], signal)).size > 0) return;
  try {
    await tools.output('modprobe', ['-n', 'br_netfilter'], signal);
  } catch (error) {
    throw isShoalError(error) ? missingModule('br_netfilter') : error;
  }
}

function missingModule(module: string): ShoalError {
  return new ShoalError('failedPrecondition', `the kernel has no ${module} module`, {
    fields: { module },
  });
}
