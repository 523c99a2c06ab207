// The client also runs on macOS, which the other quick tests do not use.
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';

import { bundleClient } from '../../deploy/bundle/bundle.ts';
import { root } from './repository.ts';

const linuxOnly =
  /(?:Program|outputOrNothing)\(\s*'(?:flock|setsid|timeout|stat|readlink|sha256sum|getent|ip|ss)'|\(\s*['`]\/(?:proc|sys|dev\/shm)\//g;

test('the built client uses nothing that macOS lacks', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-client-'));
  const [{ modules }] = (await bundleClient(join(folder.path, 'shoal.cjs'))).output;
  const sources = Object.keys(modules).filter((path) => path.endsWith('.ts'));
  expect(sources).toContain(join(root, 'cli/main.ts'));
  const found = sources.flatMap((path) =>
    (readFileSync(path, 'utf8').match(linuxOnly) ?? []).map(
      (text) => `${relative(root, path)}: ${text}`,
    ),
  );
  // These modules have a fallback for a system without /proc.
  expect(found).toEqual([
    "cli/commands/cluster/platform/own-run.ts: ('/proc/",
    "cli/commands/cluster/platform/own-run.ts: ('/proc/",
    "cli/commands/dashboard/platform/socket-owner.ts: ('/proc/",
  ]);
});
