// Real servers behind HTTP routes: nginx, a CGI script and gunicorn.
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { loadGunicornImage, loadNginxImage } from '../../integration/lib/server-images.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';
import { until } from './mesh-service.ts';

const nginxFiles = {
  '/etc/nginx/conf.d/default.conf': `server {
  location / { return 200 "$request\\n"; }
  location /socket { add_header Upgrade websocket always; return 426; }
}`,
  '/www/cgi-bin/hello': "#!/bin/sh\nprintf 'Content-Type: text/plain\\n\\nhello\\n'\n",
};

const gunicornFiles = {
  '/app/app.py': `import itertools

orders = itertools.count(1)

def app(environ, start_response):
    status, text = "200 OK", "ready"
    if environ["PATH_INFO"] == "/refuse":
        status, text = "413 Content Too Large", "too large"
    elif environ["PATH_INFO"] == "/upload":
        text = str(sum(map(len, iter(lambda: environ["wsgi.input"].read(65536), b""))))
    elif environ["PATH_INFO"] == "/order":
        text = f"{next(orders)} {environ['REMOTE_ADDR']}:{environ['REMOTE_PORT']}"
    start_response(status, [("Content-Length", str(len(text) + 1))])
    return [text.encode() + b"\\n"]
`,
};

/** Quick steps with nginx, and with a CGI script under busybox's `httpd`. */
export function nginxSteps(cluster: Cluster): void {
  const get = (name: string, path: string, ...flags: string[]) =>
    curl(cluster, cluster.bed.host(1), `http://${name}.test${path}`, ...flags);
  beforeAll(async () => {
    const image = await pushImage(cluster, 'nginx', (...where) =>
      loadNginxImage(...where, nginxFiles),
    );
    await createService(cluster, 'nginx', image);
    await createService(cluster, 'cgi', '--stop-signal=KILL', image, 'httpd', '-f', '-h', '/www');
    await until('nginx serves', async () => (await get('nginx', '/')).endsWith('200'));
    await until('httpd serves', async () => (await get('cgi', '/')).includes('<H1>404'));
  });
  afterAll(async () => {
    await cluster.bed.host(1).mustDocker('service', 'rm', 'nginx', 'cgi');
  });

  test('passes a URL without a path, and the Upgrade header of a 426', async () => {
    expect(await get('nginx', '/', '--request-target', 'http://nginx.test')).toBe(
      'GET / HTTP/1.1\n200',
    );
    expect(await get('nginx', '/socket', '-i')).toMatch(/^Upgrade: websocket\r$.*426$/ms);
  });
  test('passes the bare LFs of a CGI script', async () => {
    expect(await get('cgi', '/cgi-bin/hello')).toBe('hello\n200');
  });
}

/** Slow steps with gunicorn over TLS. Its default worker closes each connection, and its threaded one keeps an idle connection for 2 s. */
export function gunicornSteps(cluster: Cluster): void {
  const names = ['sync', 'threads'];
  let directory: string;
  const upload = async (url: string, megabytes: number, version: string) => {
    const file = join(directory, 'upload');
    await writeFile(file, '');
    await truncate(file, megabytes * 1_000_000);
    const flags = [version, '-X', 'POST', '-H', 'Expect:', '-T', file];
    return await curl(cluster, cluster.bed.host(1), url, ...flags);
  };
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'shoal-upload-'));
    const image = await pushImage(cluster, 'gunicorn', (...where) =>
      loadGunicornImage(...where, gunicornFiles),
    );
    const labels = ['--label=shoal.http.port=8000', '--label=shoal.http.tls=internal'];
    await createService(cluster, 'sync', ...labels, image);
    await createService(
      cluster,
      'threads',
      ...labels,
      '--env=GUNICORN_CMD_ARGS=--threads=4',
      image,
    );
    for (const host of cluster.bed.hosts) {
      for (const name of names)
        await until(
          `${name} serves`,
          async () => (await curl(cluster, host, `https://${name}.test/`)) === 'ready\n200',
        );
    }
  });
  afterAll(async () => {
    await cluster.bed.host(1).mustDocker('service', 'rm', ...names);
    await rm(directory, { recursive: true });
  });

  test.each(['--http1.1', '--http2'])(
    'relays 413 for each unread upload with %s',
    async (version) => {
      for (let round = 0; round < 30; round += 1)
        expect(await upload('https://sync.test/refuse', 50, version)).toBe('too large\n413');
    },
  );
  test('carries a large upload over HTTP/2', async () => {
    expect(await upload('https://sync.test/upload', 200, '--http2')).toBe('200000000\n200');
  });
  test('delivers each POST once, on no connection as old as the keep-alive timeout', () =>
    postAtTimeout(cluster));
  test('negotiates HTTP/2 after a HelloRetryRequest', async () => {
    const { bed } = cluster;
    const client = `openssl s_client -connect ${bed.host(1).address}:443 -servername sync.test -groups ffdhe8192:X25519 -alpn h2`;
    const { stdout } = await runCommand([...bed.outside, ...client.split(' ')], {});
    expect(stdout).toContain('ALPN protocol: h2');
  });
}

async function postAtTimeout(cluster: Cluster): Promise<void> {
  const everyTwoSeconds = ['https://threads.test/order?[1-5]', '--rate', '30/m', '-d', ''] as const;
  const outputs = await Promise.all(
    cluster.bed.hosts.map((host) => curl(cluster, host, ...everyTwoSeconds)),
  );
  const replies = [...outputs.join('\n').matchAll(/(\d+) (\S+)\n200/g)];
  const numbers = replies.map((reply) => Number(reply[1])).toSorted((left, right) => left - right);
  expect(numbers).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  expect(new Set(replies.map((reply) => reply[2])).size).toBe(20);
}

async function pushImage(
  { bed }: Cluster,
  name: string,
  load: (socketPath: string, reference: string) => Promise<void>,
): Promise<string> {
  const image = bed.image.replace('/web:', `/routed-${name}:`);
  await load(bed.host(4).engine.socketPath, image);
  outputOf(await bed.host(4).dockerOfEngine('push', image));
  return image;
}

/** Runs a service for the host `NAME.test` on n4, so that requests to n1 cross the overlay network. */
async function createService({ bed }: Cluster, name: string, ...rest: string[]): Promise<void> {
  const flags = `-d --name ${name} --label shoal.http.host=${name}.test --constraint node.hostname==n4`;
  await bed.host(1).mustDocker('service', 'create', ...flags.split(' '), ...rest);
}

/** Sends requests from outside to `node`. Returns each body followed by its status, and then curl's errors. */
async function curl(
  { bed }: Cluster,
  node: Host,
  url: string,
  ...flags: string[]
): Promise<string> {
  const options = [
    '-sSk',
    '--noproxy',
    '*',
    '--connect-to',
    `::${node.address}:`,
    '-w',
    '%{http_code}\n',
  ];
  const { stdout, stderr } = await runCommand(
    [...bed.outside, 'curl', ...options, ...flags, url],
    {},
  );
  return stdout + stderr;
}
