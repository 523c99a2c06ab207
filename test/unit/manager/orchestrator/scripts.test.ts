// Shows, by scripts with their expected output, what the orchestrator's deciders decide in the cases that users meet.
import { describe, test } from 'vitest';
import { runScript } from '../../../lib/deciders/decider-script.ts';

describe('replicated', () => {
  test('slots are created lowest first and removed by rank', async () => {
    await runScript('replicated/scale.txt');
  });
  test('scale-down takes idle slots, then the fullest nodes, then higher numbers', async () => {
    await runScript('replicated/order.txt');
  });
});

describe('restart', () => {
  test('a replacement prepares during the delay and starts after it', async () => {
    await runScript('restart/delay.txt');
  });
  test('a crash loop backs off', async () => {
    await runScript('restart/backoff.txt');
  });
  test('the policy decides whether there is a replacement', async () => {
    await runScript('restart/policy.txt');
  });
  test('tasks leave nodes that are drained, down, gone, or fail their constraints', async () => {
    await runScript('restart/nodes.txt');
  });
});

describe('move', () => {
  test('a drain stops a replica once its replacement runs, or after 60 s', async () => {
    await runScript('move/drain.txt');
  });
  test('a drain keeps the last serving replica while a node could take it', async () => {
    await runScript('move/last-replica.txt');
  });
  test('a rebalance and a drain wait for a pull that advances', async () => {
    await runScript('move/long-pull.txt');
  });
  test('stand-ins serve for a suspect node, whose tasks stay if it returns', async () => {
    await runScript('move/stand-in.txt');
  });
  test("stand-ins keep within the restart policy's attempts", async () => {
    await runScript('move/stand-in-attempts.txt');
  });
  test('a task that has not started leaves an impaired node', async () => {
    await runScript('move/impaired.txt');
  });
  test('a drain stops a task first where one more would not be safe', async () => {
    await runScript('move/stop-first.txt');
  });
  test('a move does not reset the restart attempts', async () => {
    await runScript('move/attempts.txt');
  });
  test('an update monitors the new spec that a drain brings to a slot', async () => {
    await runScript('move/update.txt');
  });
});

describe('rebalance', () => {
  test('tasks move one at a time, and a failed move ends the rebalance', async () => {
    await runScript('rebalance/moves.txt');
  });
  test('the plan follows the placement rules and says what stays', async () => {
    await runScript('rebalance/plan.txt');
  });
  test('the label rebalances a service when a node returns', async () => {
    await runScript('rebalance/auto.txt');
  });
});

describe('reaper', () => {
  test('history beyond the limit goes, oldest first', async () => {
    await runScript('reaper/history.txt');
  });
  test('removed tasks go with what they hold once nothing of them runs', async () => {
    await runScript('reaper/removal.txt');
  });
});

describe('update', () => {
  test('slots get their new task one after the other', async () => {
    await runScript('update/stop-first.txt');
  });
  test('start-first keeps the old task until the new one runs', async () => {
    await runScript('update/start-first.txt');
  });
  test('its end comes after the last old task', async () => {
    await runScript('update/end.txt');
  });
  test('failures pause it, or are borne', async () => {
    await runScript('update/failure.txt');
  });
  test('a paused update leaves the old replicas their spec', async () => {
    await runScript('update/paused.txt');
  });
  test('a paused update takes no node of a global service back to the old spec', async () => {
    await runScript('update/paused-global.txt');
  });
  test('it stops no task while the new one would get no address or port', async () => {
    await runScript('update/allocation.txt');
  });
  test('failures and users take it back', async () => {
    await runScript('update/rollback.txt');
  });
  test('tasks that run what is asked for stay', async () => {
    await runScript('update/fresh.txt');
  });
});

describe('depends-on', () => {
  test('new tasks wait for their dependencies', async () => {
    await runScript('depends-on/start.txt');
  });
  test('a redeployed stack is updated in order', async () => {
    await runScript('depends-on/redeploy.txt');
  });
  test('a held update leaves the old version whole', async () => {
    await runScript('depends-on/held.txt');
  });
  test('the held tasks of an abandoned version never start', async () => {
    await runScript('depends-on/abandoned.txt');
  });
  test('a failed job does not hold back a version that already runs', async () => {
    await runScript('depends-on/replacements.txt');
  });
});

describe('global', () => {
  test('each node that may has one task', async () => {
    await runScript('global/nodes.txt');
  });
  test('failures stay with their node', async () => {
    await runScript('global/failures.txt');
  });
  test('a new spec goes from node to node', async () => {
    await runScript('global/update.txt');
  });
});

describe('job', () => {
  test('a replicated job completes each slot once, a few at a time', async () => {
    await runScript('job/replicated.txt');
  });
  test('a global job completes once on each node', async () => {
    await runScript('job/global.txt');
  });
  test('an update starts a new run, and five runs are kept', async () => {
    await runScript('job/runs.txt');
  });
  test('a task that completes while it is stopped is not run again', async () => {
    await runScript('job/drain.txt');
  });
});

describe('cron', () => {
  test('a run fires once at its time, and one missed run is made up', async () => {
    await runScript('job/cron.txt');
  });
  test('the overlap label decides what happens to a run that is still active', async () => {
    await runScript('job/overlap.txt');
  });
  test('a run fires once on the days when summer time starts and ends', async () => {
    await runScript('job/summer-time.txt');
  });
});
