// Runs the workflows of the recipe for GitHub Actions, on the project and with the tokens of the guide to CI.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { runWorkflow } from '../../lib/github-runner.ts';
import { stepsOf } from '../../lib/page-steps.ts';
import { readText, repositoryFiles, root } from '../../tidy/repository.ts';
import { outputOf } from '../lib/clients.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { Reader } from './reader.ts';

const patiently = { timeout: 60_000, interval: 200 };

function blockOfGuide(start: string): string {
  const blocks = readText('docs/guides/ci.md').split(/^```.*\n/m);
  return blocks.find((block) => block.startsWith(start));
}

function pullRequest(action: string, full_name = 'acme/visits') {
  const event = { action, number: 42, pull_request: { head: { repo: { full_name } } } };
  return { repository: 'acme/visits', actor: 'ann', event };
}

export function githubSteps(cluster: Cluster): void {
  let reader: Reader;
  const manager = () => cluster.bed.host(3);
  const visit = async (host: string) => {
    const curl = `curl -s -m 10 --noproxy '*' -o /dev/null -w '%{http_code}' -H 'Host: ${host}'`;
    return (await reader.run(`${curl} http://${manager().address}/`)).stdout;
  };

  async function trigger(name: string, github: object): Promise<string[]> {
    const steps = stepsOf(readText('docs/recipes/github-actions.md'));
    const { text } = steps.find((step) => step.name === `.github/workflows/${name}`);
    const runner = {
      workspace: reader.directory,
      checkout: `${reader.directory}-action`,
      temporary: manager().node.directory,
      environment: { DOCKER_HOST: `unix://${cluster.bed.host(4).engine.socketPath}` },
      network: cluster.bed.outside,
    };
    const vars = { SHOAL_HOST: `tcp://${manager().address}:2376` };
    const secrets = {
      SHOAL_TOKEN: await reader.must('cat main.token'),
      SHOAL_PREVIEW_TOKEN: await reader.must('cat previews.token'),
    };
    return (await runWorkflow(runner, text, { github, vars, secrets })).map(outputOf);
  }

  beforeAll(async () => {
    await manager().stop();
    await manager().startDaemon({ '--api-addr': `${manager().address}:2376` });
    await cluster.swarm.settled();
    reader = new Reader(cluster, 'visits');
    await reader.must(blockOfGuide('shoal token create'));
    reader.write('compose.yaml', blockOfGuide('name: visits'));
    reader.write('Dockerfile', `FROM ${cluster.bed.image}\nENV PORT=8000\n`);
    // As on GitHub, the action's checkout has neither .git nor node_modules.
    for (const path of repositoryFiles().filter((one) => !one.startsWith('test/')))
      cpSync(join(root, path), join(`${reader.directory}-action`, path));
  });
  afterAll(() => reader.run('shoal token rm ci-main ci-previews; shoal stack rm visits'));

  test('a push installs the client, builds and deploys', async () => {
    expect(await trigger('deploy.yml', {})).toEqual([expect.stringContaining('succeeded')]);
    await expect.poll(() => visit('visits.example.com'), patiently).toBe('200');
  });

  test('a pull request has a preview until it is closed, unless it comes from a fork', async () => {
    expect(await trigger('preview.yml', pullRequest('opened', 'eve/visits'))).toEqual([]);
    expect(await trigger('preview.yml', pullRequest('closed'))).toEqual([
      expect.stringContaining('nothing was removed'),
    ]);
    expect(await trigger('preview.yml', pullRequest('opened'))).toEqual([
      expect.stringContaining('pr-42 is a preview: 3d'),
    ]);
    await expect.poll(() => visit('pr-42.preview.example.com'), patiently).toBe('200');
    expect(await trigger('preview.yml', pullRequest('closed'))).toEqual([
      expect.stringContaining('removed service web'),
    ]);
    await expect.poll(() => visit('pr-42.preview.example.com'), patiently).not.toBe('200');
    expect(await visit('visits.example.com')).toBe('200');
  });
}
