/** Sends test packets from a host, and lists those that other hosts send to it meanwhile. It needs no Shoal there, and changes nothing. */
import { formatIpv4, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { type RemoteScript, shellWord } from '../ssh-port.ts';
import type { PortPair } from './firewall.ts';

export interface Probe {
  /** Marks the packets of one run. */
  readonly token: string;
  /** The number of the host that runs the script. */
  readonly sender: number;
  readonly seconds: number;
  readonly targets: readonly number[];
  readonly ports: readonly PortPair[];
}

/** The packets that one sender got through to one address. */
export interface Arrival {
  readonly sender: number;
  readonly target: number;
  /** The sender's address as the receiver sees it. */
  readonly source: number;
  /** Such as `2377/tcp`. */
  readonly ports: readonly string[];
}

/**
 * Every Debian system has this much of Perl. A packet socket receives ahead of the host's firewall, which is still closed. Its BPF filter
 * passes only datagrams that start with "shoa", and TCP SYNs to the managers' ports.
 */
const program = String.raw`
use Socket;
my ($token, $sender, $seconds, $targets, $udp, $tcp) = split / /, <STDIN>;
my @tcp = sort { $a <=> $b } split /,/, $tcp;
socket(my $in, 17, SOCK_DGRAM, unpack("S", pack("n", 0x800))) or die "no packet socket: $!\n";
my $filter = pack "(SCCL)*",
  0xb1,0,0,0, 0x30,0,0,9, 0x15,0,2,17, 0x40,0,0,8, 0x15,7,8,0x73686f61,
  0x15,0,7,6, 0x50,0,0,13, 0x54,0,0,0x12, 0x15,0,4,2, 0x48,0,0,2, 0x35,0,2,$tcp[0], 0x25,1,0,$tcp[-1],
  6,0,0,200, 6,0,0,0;
setsockopt($in, SOL_SOCKET, 26, pack("S x![P] P", length($filter) / 8, $filter)) or die "no packet filter: $!\n";
my %seen;
for (1 .. 2 * $seconds) {
  for my $target (split /,/, $targets) {
    for my $port (split /,/, $udp) {
      socket(my $out, AF_INET, SOCK_DGRAM, 0);
      send($out, "shoal $token $sender $target ", MSG_DONTWAIT, pack_sockaddr_in($port, inet_aton($target)));
    }
    for my $port (@tcp) {
      socket(my $out, AF_INET, SOCK_STREAM | Socket::SOCK_NONBLOCK(), 0);
      connect($out, pack_sockaddr_in($port, inet_aton($target)));
    }
  }
  for (1 .. 25) {
    select(undef, undef, undef, 0.02);
    for (1 .. 1000) {
      my $link = recv($in, my $packet, 200, MSG_DONTWAIT) or last;
      my ($first, $protocol, $source, $local) = unpack "C x8 C x2 a4 a4", $packet;
      my $rest = substr $packet, 4 * ($first & 15);
      next if unpack("x10 C", $link) != 0 || length $rest < 8;
      my $path = join " ", unpack("x2 n", $rest), inet_ntoa($source), inet_ntoa($local);
      $seen{"tcp $path\n"} = 1 if $protocol == 6;
      $seen{"udp $path $1\n"} = 1 if $protocol == 17 && $rest =~ /shoal \Q$token\E (\d+ [\d.]+) /;
    }
  }
}
print keys %seen, "probed\n";`;

export function probeScript({ token, sender, seconds, targets, ports }: Probe): RemoteScript {
  const numbers = (wanted: string): string =>
    ports.flatMap(({ protocol, first }) => (protocol === wanted ? [first, first + 1] : [])).join();
  const addresses = targets.map(formatIpv4).join();
  const input = [token, sender, seconds, addresses, numbers('udp'), numbers('tcp')].join(' ');
  return { script: `LC_ALL=C perl -e ${shellWord(program)}`, input };
}

/** Reads the script's output. Undefined if the script did not run to its end. */
export function readArrivals(output: string): readonly Arrival[] | undefined {
  if (!output.includes('probed')) return undefined;
  const rows = output.split('\n').map((line) => line.split(' '));
  // A SYN has no payload, so its two addresses say which datagram it belongs to.
  const syns = Map.groupBy(
    rows.filter(([protocol]) => protocol === 'tcp'),
    (row) => row.slice(2, 4).join(),
  );
  return rows.flatMap((row) => {
    const [, , from = '', , sender, to = ''] = row;
    const source = parseIpv4(from);
    const target = parseIpv4(to);
    if (source === undefined || target === undefined) return [];
    const ports = [row, ...(syns.get(row.slice(2, 4).join()) ?? [])].map(
      ([protocol = '', port = '']) => `${port}/${protocol}`,
    );
    return [{ sender: Number(sender), target, source, ports }];
  });
}
