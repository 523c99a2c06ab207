import { execFileSync } from 'node:child_process';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { outputOf } from '../e2e/lib/clients.ts';
import type { Host } from '../integration/testbed/host.ts';

const sourceFiles = 200;

/** Adds this Node.js to the test image, and pushes the result. It is about as large as `node:alpine`. */
export async function pushNodeImage(host: Host, image: string, directory: string): Promise<string> {
  const libraries = execFileSync('ldd', [process.execPath], { encoding: 'utf8' }).match(/\/\S+/g);
  for (const path of libraries)
    await cp(path, join(directory, 'root', path), { dereference: true });
  await cp(process.execPath, join(directory, 'root/node'));
  await writeFile(join(directory, 'Dockerfile'), `FROM ${image}\nCOPY root /\n`);
  const tag = `${image}-node`;
  outputOf(await host.dockerOfEngine('build', '-t', tag, directory));
  outputOf(await host.dockerOfEngine('push', tag));
  return tag;
}

/** Writes a Node.js server that is built from source, and a stand-in for its database. */
export async function writeProject(directory: string, { image, base, interval }): Promise<void> {
  const files = {
    'compose.yaml': `services:
  web:
    build: .
    ports: ['\${WEB_PORT}:80']
    healthcheck: { test: [CMD, /web, health], interval: ${interval} }
    depends_on: { db: { condition: service_healthy } }
  db:
    image: ${image}
    volumes: [data:/data]
    healthcheck: { test: [CMD, /web, health], interval: ${interval} }
volumes:
  data:
`,
    Dockerfile: `FROM ${base}
WORKDIR /app
COPY package.json .
RUN ["/node", "-e", "fs.writeFileSync('dependencies', crypto.randomBytes(20e6))"]
COPY . .
ENTRYPOINT ["/node", "server.js"]
`,
    '.dockerignore': '.git\n',
    'package.json': '{}\n',
  };
  for (let index = 0; index < sourceFiles; index += 1)
    files[`src/${index}.js`] = `exports.value = ${index};\n`.repeat(200);
  await mkdir(join(directory, 'src'), { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  execFileSync('git', ['init', '-q', directory]);
}

/** Makes the server respond with `text`. */
export async function editProject(directory: string, text: string): Promise<void> {
  await writeFile(
    join(directory, 'server.js'),
    `require('http').createServer((_, response) => response.end('${text}')).listen(80);
process.on('SIGTERM', () => process.exit());
`,
  );
}
