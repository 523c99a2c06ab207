// An npm registry on loopback that serves the files NAME-VERSION.tgz of a directory. It prints its URL, and ends with its input.
import { createReadStream, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

const directory = process.argv[2];
const server = createServer(({ url, headers }, response) => {
  const name = url.slice(1);
  const file = readdirSync(directory).find((one) => one.startsWith(name));
  if (file === undefined) return void response.writeHead(404).end('{}');
  if (file === name) return void createReadStream(join(directory, file)).pipe(response);
  const version = file.slice(name.length + 1, -'.tgz'.length);
  const dist = { tarball: `http://${headers.host}/${file}` };
  const [, os, cpu] = name.split('-');
  response.end(JSON.stringify({ name, versions: { [version]: { name, version, dist, os, cpu } } }));
});
server.listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}/`));
process.stdin.resume().on('end', () => process.exit());
