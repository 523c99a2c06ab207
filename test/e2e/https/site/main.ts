/** The programs of the site steps, each on port 8000: `main.ts app`, `main.ts provider` or `main.ts tunnel`. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { createServer, request, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { text as bodyOf } from 'node:stream/consumers';

const port = 8000;

/** An Express application with only the setting that its guide gives for a proxy. */
function serveApp(): void {
  const app = createRequire(import.meta.url)('express')();
  app.set('trust proxy', true);
  app.get('/visitor', ({ ip, protocol, headers }, response) => {
    response.send(`${ip} ${protocol} ${headers.forwarded}`);
  });
  app.get('/real-ip', ({ protocol, headers }, response) => {
    response.send(`${headers['x-real-ip']} ${protocol}`);
  });
  app.get('/pages/headers', ({ headers }, response) => {
    response.set('Cache-Control', 'public, max-age=60').json(headers);
  });
  app.use(({ headers }, response) => {
    const text = '<p>Some text that compresses well.</p>'.repeat(2000);
    response.send(`<title>Wiki</title><h1>Hello ${headers['x-auth-request-email']}</h1>${text}`);
  });
  app.listen(port);
}

/** An OpenID provider with three users. The authorization code is the user's name. Like Keycloak, it refuses the scope `groups`. */
function serveProvider(): void {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const users = {
    Ann: { sub: 'ann', email: 'ann@wiki.test', groups: ['staff'] },
    Bob: { sub: 'bob', email: 'bob@wiki.test', groups: ['guests'] },
    Eve: { sub: 'eve', email: 'eve@other.test', groups: ['staff'] },
  };
  const answer = (url: string, body: string, response: ServerResponse) => {
    const { pathname, searchParams } = new URL(url, 'http://provider');
    const user = users[new URLSearchParams(body).get('code')];
    const claims = { ...user, email_verified: true, iss: 'https://id.test', aud: 'wiki', exp: 4e9 };
    const signed = `${encode({ alg: 'RS256', kid: 'one' })}.${encode(claims)}`;
    const id_token = `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
    const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: 'one', alg: 'RS256' }];
    const state = encodeURIComponent(searchParams.get('state') ?? '');
    const link = (name: string) =>
      `<a href="${searchParams.get('redirect_uri')}?code=${name}&state=${state}">Sign in as ${name}</a>`;
    const names = searchParams.get('scope')?.includes('groups') ? [] : Object.keys(users);
    const isPage = pathname === '/authorize';
    response.setHeader('content-type', isPage ? 'text/html' : 'application/json');
    response.end(
      isPage
        ? names.map(link).join(' ') || 'invalid_scope'
        : JSON.stringify({ keys, id_token, access_token: 'token', token_type: 'Bearer' }),
    );
  };
  createServer((incoming, response) => {
    void bodyOf(incoming).then((body) => answer(incoming.url, body, response));
  }).listen(port);
}

/** Relays requests to its own node as plain HTTP, with the headers of a CDN's tunnel. */
function serveTunnel(): void {
  createServer(({ url: path, headers: given }, response) => {
    const headers = { ...given, 'x-forwarded-for': '203.0.113.7', 'x-forwarded-proto': 'https' };
    request({ host: 'node', path, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502));
    })
      .on('error', () => response.destroy())
      .end();
  }).listen(port);
}

({ app: serveApp, provider: serveProvider, tunnel: serveTunnel })[process.argv[2] ?? '']?.();
