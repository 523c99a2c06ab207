// The baselines: PostgreSQL on DRBD over WireGuard as an administrator would set it up, and on the plain disk.
import { postgresImage } from '../../e2e/standby/cluster.ts';
import type { Pair } from '../../e2e/standby/database.ts';
import { postgresData } from '../../integration/lib/postgres-image.ts';

export const ports = { shoal: 5432, byHand: 5433, plain: 5434 } as const;

const drbdadm = 'drbdadm -c /data/bench/drbd.conf';

const bringUp = (own: number, peerAddress: string, peerKey: string): string => `cd /data/bench
ip link add hand type wireguard
wg set hand listen-port 51999 private-key key peer ${peerKey} endpoint ${peerAddress}:51999 allowed-ips 192.168.53.0/24
ip address add 192.168.53.${own}/24 dev hand; ip link set hand up
fallocate -l 512M image; fallocate -l 36M meta
cat >drbd.conf <<END
global { usage-count no; cmd-timeout-short 0; }
resource hand {
  device minor 7; disk $(losetup --direct-io=on --show -f image); meta-disk $(losetup --direct-io=on --show -f meta);
  net { protocol C; ping-timeout 50; }
  floating 192.168.53.1:7001; floating 192.168.53.2:7001;
}
END
${drbdadm} create-md --force hand; ${drbdadm} up hand`;

const takeDown = `set +e; cd /data/bench; docker rm -f byHand plain; umount byHand; ${drbdadm} down hand
for file in image meta; do losetup -nO NAME -j $file | xargs -r losetup -d; done
ip link delete hand; rm -r /data/bench`;

/** Starts both servers on the home, at their `ports`. Disposal removes them. */
export async function startBaselines({ home, standby }: Pair): Promise<AsyncDisposable> {
  await using started = new AsyncDisposableStack();
  const onBoth = (script) => Promise.all([home, standby].map((machine) => machine.must(script)));
  const keys = await onBoth('mkdir /data/bench; wg genkey | tee /data/bench/key | wg pubkey');
  started.defer(async () => {
    await onBoth(takeDown);
  });
  await home.must(bringUp(1, standby.address, keys[1]));
  await standby.must(bringUp(2, home.address, keys[0]));
  await home.must(`cd /data/bench; until ${drbdadm} cstate hand | grep -x Connected; do sleep 1; done
    ${drbdadm} new-current-uuid --clear-bitmap hand/0; ${drbdadm} primary hand
    mkfs.ext4 -q -b 4096 -E nodiscard /dev/drbd7; mkdir byHand; mount -o noatime,noinit_itable /dev/drbd7 byHand`);
  for (const name of ['byHand', 'plain'] as const)
    await home.must(`data=/data/bench/${name}/data; install -d -o 999 -m 700 $data
      docker run -d --name ${name} --network host -e PGPORT=${ports[name]} -v $data:${postgresData} ${postgresImage}`);
  return started.move();
}
