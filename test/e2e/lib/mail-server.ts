import { spawn } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';

/** Runs Debian's OpenSMTPD on a host, with private files and the one mailbox ops@example.test. */
export async function startMailServer(host: Host) {
  const script = `for folder in /run /var/spool; do mount -t tmpfs -o mode=755 none $folder; done
# The greeting waits for the reverse lookup of the client, so that must fail at once.
echo 'nameserver 127.0.0.1' >/run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
install -d -o nobody /run/mail
cat >/run/smtpd.conf <<END
table people { "ops@example.test" = nobody }
listen on ${host.address} port 587 hostname mail.example.test
action keep maildir "/run/mail" virtual <people>
match from any for domain example.test action keep
END
hostname mail.example.test
exec smtpd -d -f /run/smtpd.conf`;
  const [program, ...args] = [...host.engine.inside, 'unshare', '-mu', 'sh', '-ec', script];
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  onTestFinished(() => void child.kill());
  const sockets = () => readFileSync(`/proc/${child.pid}/net/tcp`, 'utf8');
  await expect.poll(sockets, { timeout: 30_000 }).toContain(':024B 00000000:0000 0A');
  const mails = () =>
    globSync(`/proc/${child.pid}/root/run/mail/new/*`)
      .toSorted()
      .map((path) => readFileSync(path, 'utf8'));
  return { url: `smtp://${host.address}`, mails };
}
