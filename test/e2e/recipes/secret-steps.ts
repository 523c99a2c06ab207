// Follows the recipe for secrets with the real sops. A script stands in for 1Password's `op`.
import { expect, onTestFinished, test } from 'vitest';

import { readText } from '../../tidy/repository.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { Reader } from './reader.ts';

const op = `#!/bin/sh -e
case $* in
  'read op://production/billing/db-password') echo password-from-1password ;;
  'read op://production/billing/api-key') echo key-from-1password ;;
  'run --env-file='*' -- '*)
    while IFS='=' read -r name reference; do export "$name=$(op read "$reference")"; done <"\${2#*=}"
    shift 3
    exec "$@" ;;
  *) exit 1 ;;
esac
`;

export function secretSteps(cluster: Cluster): void {
  test('secrets come from sops and 1Password, through the environment and a pipe', async () => {
    const reader = new Reader(cluster, 'billing');
    onTestFinished(async () => {
      await reader.run('shoal stack rm billing');
    });
    reader.write('bin/op', op, 0o755);
    const keys = 'config/sops/age/keys.txt';
    await reader.must(`mkdir -p config/sops/age; age-keygen -o ${keys}`);
    const age = await reader.must(`age-keygen -y ${keys}`);
    reader.write('.sops.yaml', JSON.stringify({ creation_rules: [{ age }] }));
    const volumes = ['cat', 'sh'].map((name) => `/bin/busybox:/bin/${name}:ro`);
    await reader.follow(readText('docs/recipes/secrets.md'), {
      services: { billing: { web: { image: cluster.bed.image, volumes } } },
      async act(action) {
        if (action === 'deploy without the values') {
          expect(await reader.run('API_KEY=1 shoal deploy')).toMatchObject(refusal('DB_PASSWORD'));
          expect(await reader.run('DB_PASSWORD=1 shoal deploy')).toMatchObject(refusal('API_KEY'));
          return;
        }
        const password = await reader.must(`shoal exec billing_web sh -c 'echo "$DB_PASSWORD"'`);
        expect(`the password is ${password}`).toBe(action);
      },
    });
  });
}

function refusal(variable: string) {
  return {
    code: expect.toSatisfy((code) => code !== 0),
    stdout: expect.stringContaining(variable),
  };
}
