import type { Command, Commands } from '../../../common/ports/commands.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { Origin, RunInNamespace } from '../port.ts';

/** The program that runs a `NamespaceJob` from its standard input, and prints the lookup's error code. It ends within 3 s. */
const jobProgram = `
const { payload, routes, rounds, gapMs, lookup } = JSON.parse(fs.readFileSync(0, 'utf8'));
const pause = () => new Promise((resolve) => setTimeout(resolve, gapMs));
const sent = routes.map(async ({ source, address, port }) => {
  const socket = dgram.createSocket('udp4').on('error', () => {}).bind(0, source);
  await events.once(socket, 'listening');
  for (let round = 0; round < rounds; round += 1) {
    socket.send(Buffer.from(payload), port, address, () => {});
    await pause();
  }
});
async function resolve() {
  const resolver = new dns.promises.Resolver({ timeout: 600, tries: 3 });
  resolver.setServers([lookup.server]);
  setTimeout(() => resolver.cancel(), 2000);
  const code = await resolver.resolve4(lookup.name).then(() => '', (error) => error.code);
  // A container's name need not be a valid DNS name.
  return { EBADNAME: '', ECANCELLED: 'ETIMEOUT' }[code] ?? code;
}
Promise.all([lookup ? resolve() : '', ...sent]).then(
  ([code]) => { fs.writeSync(1, code); process.exit(0); },
  (error) => { fs.writeSync(2, error.message); process.exit(1); },
);`;

/**
 * Plugs the shell's new namespace into a bridge of the daemon's. The kernel removes the veth pair with the namespace. The neighbour entry is
 * static, because a bridge that has just got its first port may not answer ARP for a second.
 */
const plugScript = `
bridge=$1 address=$2 gateway=$3 veth=vethshd$$; shift 3
host="nsenter --net=/proc/$PPID/ns/net"
ip link add eth0 up type veth peer name $veth netns $PPID
$host ip link set $veth master "$bridge" up
link=$($host ip -o link show "$bridge"); mac=\${link#*link/ether }
ip address add "$address/32" dev eth0
ip neighbour add "$gateway" lladdr "\${mac%% *}" dev eth0
ip route add default via "$gateway" dev eth0 onlink
exec "$@"`;

/** Runs each job in a short-lived process of the daemon's own Node.js, so that it needs no image and no program in a container. */
export function namespaceRunner(commands: Commands): RunInNamespace {
  return async (origin, job, signal) => {
    const input = JSON.stringify({ ...job, payload: [...job.payload] });
    const { exitCode, stdout, stderr } = await commands.run(
      { ...commandAt(origin), input },
      signal,
    );
    if (exitCode === 0) return stdout;
    const where = 'pid' in origin ? 'a container' : 'a temporary network namespace';
    throw new ShoalError(
      'unavailable',
      `probes cannot be sent from ${where}: ${stderr.split('\n', 1)[0]}`,
    );
  };
}

function commandAt(origin: Origin): Command {
  const node = [process.execPath, '-e', jobProgram];
  if ('pid' in origin)
    return { program: 'nsenter', args: [`--net=/proc/${origin.pid}/ns/net`, ...node] };
  const { bridge, address, gateway } = origin;
  return {
    program: 'unshare',
    args: ['--net', 'sh', '-ec', plugScript, 'sh', bridge, address, gateway, ...node],
  };
}
