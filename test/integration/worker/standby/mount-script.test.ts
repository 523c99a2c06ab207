import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runProgram } from '../../../../common/platform/programs.ts';
import { mountFunctions } from '../../../../worker/standby/platform/mount-script.ts';

const hierarchy = existsSync('/sys/fs/cgroup/freezer')
  ? '/sys/fs/cgroup/freezer'
  : '/sys/fs/cgroup';

/** A tmpfs stands for the DRBD device. Both containers have private copies of the host's mounts. */
const scenario = `${mountFunctions}
group=$1 mountpoint=/mnt/pair bind='/mnt/engine root/volumes/v/_data'
mount -t tmpfs tmpfs /mnt
mkdir -p $mountpoint "$bind" /mnt/data $group-user $group-monitor
trap 'kill $user $monitor $opener $shell 2>/dev/null; wait; rmdir $group-user $group-monitor' EXIT
mount -t tmpfs tmpfs $mountpoint
mkdir $mountpoint/_data
mount --bind $mountpoint/_data "$bind"
device=$(mountpoint -d $mountpoint)
unshare -m sh -c "mount --bind '$bind' /mnt/data; exec sleep 60" & user=$!
unshare -m sleep 60 & monitor=$!
sleep 60 >"$bind/file" & opener=$!
(cd "$bind" && exec sleep 60) & shell=$!
for pid in $user $monitor $opener $shell; do
  until grep -q sleep /proc/$pid/comm; do sleep 0.02; done
done
echo $user >$group-user/cgroup.procs
echo $monitor >$group-monitor/cgroup.procs
await_containers 0 || echo 'in use'
[ ! -e $group-user/freezer.state ] || echo FROZEN >$group-user/freezer.state
kill_users
for pid in $user $opener $shell; do wait $pid; echo "ended with $?"; done
unmount_all
echo "the monitor has $(grep -c " $device " /proc/$monitor/mountinfo) mounts"
mounts
`;

test('kills the users of a file system, and unmounts it in a container that only sees it', async () => {
  const group = `${hierarchy}/shoal-test-${randomBytes(32).toString('hex')}`;
  const isolated = ['--mount', '--pid', '--fork', '--mount-proc'];
  const { stdout } = await runProgram('unshare', [...isolated, 'sh', '-c', scenario, 'sh', group]);
  expect(stdout).toBe(`in use\n${'ended with 137\n'.repeat(3)}the monitor has 0 mounts\n`);
});
