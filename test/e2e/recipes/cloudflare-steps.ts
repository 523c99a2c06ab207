// Follows the recipe for Cloudflare. HAProxy stands in for its proxy and its lists of addresses, and a relay for cloudflared.
import { spawn } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';

import { outsideAddress } from '../../integration/testbed/network.ts';
import { selfSignedPem } from '../../lib/worker/route-certificates.ts';
import { readText } from '../../tidy/repository.ts';
import { siteService } from '../https/host-service.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { Reader } from './reader.ts';

const patiently = { timeout: 60_000, interval: 200 };
const edge = `${outsideAddress}:8443`;

/** It verifies the origin's certificate, and adds the visitor's address after any that the visitor sent. */
function haproxyConfig(origin: string): string {
  const list = (path: string, ranges: string) =>
    `http-request return status 200 content-type text/plain string "${ranges}" if { path ${path} }`;
  return `defaults
  mode http
  timeout connect 5s
  timeout client 20s
  timeout server 20s
listen edge
  bind ${edge} ssl crt edge.pem
  ${list('/ips-v4', String.raw`198.51.100.0/24\n${outsideAddress}/32`)}
  ${list('/ips-v6', String.raw`2001:db8:1::/48\n2001:db8:2::/48`)}
  http-request add-header X-Forwarded-For 203.0.113.7
  http-request set-header X-Forwarded-Proto https
  server origin ${origin}:443 ssl verify required ca-file origin.crt sni str(shop.example.com)
`;
}

export function cloudflareSteps(cluster: Cluster): void {
  test("a site sees its visitors behind Cloudflare's proxy and through a tunnel", async () => {
    const { image, outside } = cluster.bed;
    const { address } = cluster.bed.host(1);
    const reader = new Reader(cluster, 'shop');
    const origin = await selfSignedPem(['shop.example.com']);
    const front = await selfSignedPem(['shop.example.com', 'www.cloudflare.com']);
    reader.write('origin.crt', origin.chainPem);
    reader.write('origin.key', origin.keyPem);
    reader.write('edge.pem', front.chainPem + front.keyPem);
    reader.write('tunnel.token', 'token');
    reader.write('haproxy.cfg', haproxyConfig(address));
    // Every HTTPS request of curl goes to the stand-in.
    reader.write('.curlrc', `connect-to = ":443:${edge}"\ncacert = edge.pem\nnoproxy = "*"\n`);
    const [program, ...args] = [...outside, 'haproxy', '-C', reader.directory];
    const haproxy = spawn(program, [...args, '-db', '-f', 'haproxy.cfg'], { stdio: 'inherit' });
    onTestFinished(async () => {
      haproxy.kill('SIGKILL');
      await reader.run(
        'shoal route config --trusted-proxies none; shoal stack rm store; shoal stack rm edge',
      );
    });
    const visits = {
      'visit through the proxy': 'https://shop.example.com/real-ip',
      'visit through the tunnel': `-H 'Host: shop.example.com' http://${address}:8096/real-ip`,
    };
    await reader.follow(readText('docs/recipes/cloudflare.md'), {
      services: {
        store: { web: siteService(image, 'app') },
        edge: { tunnel: { ...siteService(image, 'tunnel'), ports: ['8096:8000'] } },
      },
      async act(action) {
        const visit = `curl -sS -m 10 -H 'X-Forwarded-For: 192.0.2.66' ${visits[action]}`;
        await expect
          .poll(async () => (await reader.run(visit)).stdout, patiently)
          .toBe('203.0.113.7 https');
      },
    });
  });
}
