import { TaskGroup } from '../../../common/run/task-group.ts';
import { assignmentOf } from '../../../manager/agents/dispatcher/assignment.ts';
import { taskFeed } from '../../../manager/agents/dispatcher/feed.ts';
import { planReports } from '../../../manager/agents/dispatcher/status-reports.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { reportOf } from '../../../worker/agent/task-reports.ts';
import { TaskSecrets } from '../../../worker/agent/task-secrets.ts';
import { TaskSet } from '../../../worker/agent/task-set.ts';
import { FakeExecutor } from '../fakes/fake-executor.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { MemoryFiles } from '../fakes/memory-files.ts';

/** A node of a `ReleasesRig` with real task runners over a fake executor. */
export class RunnerNode {
  executor = new FakeExecutor();
  assignments = new Map();
  statuses = new Map();
  isConnected = true;
  obstacle = undefined;
  sockets = undefined;
  /** The containers of the tasks that it accepts exit with `exitCode`. */
  crashes = () => false;
  exitCode = 7;

  constructor(rig, clock, id) {
    Object.assign(this, { rig, clock, id });
    this.feed = taskFeed(id, () => rig.view);
    this.watcher = rig.fixture.store.watch(undefined, () => undefined);
    rig.nodeDescription(id, { levelMax: newestLevel });
    this.start();
  }

  start() {
    const log = new KeptLog();
    this.group = new TaskGroup();
    this.tasks = new TaskSet({
      executor: this.executor,
      sockets: this.sockets,
      secrets: new TaskSecrets(new MemoryFiles(), log, {}),
      guard: { launch: async (_task, _step, work) => this.obstacle ?? (await work()) },
      routed: async () => undefined,
      drained: async () => undefined,
      clock: this.clock,
      log,
      group: this.group,
      report: (id, status) => this.statuses.set(id, status),
      forget: () => undefined,
    });
    for (const [id, one] of this.assignments) this.tasks.adopt(one, this.statuses.get(id));
    this.group.spawn('events', async (signal) => {
      for await (const event of this.executor.events(signal)) this.tasks.handle(event);
    });
  }

  /** The node comes back without a session. */
  async reboot() {
    await this.group[Symbol.asyncDispose]();
    this.isConnected = false;
    for (const id of this.executor.containers.keys()) {
      this.executor.change(id, { state: 'exited', exitCode: 255 });
      this.feed.add(id);
    }
    this.start();
  }

  exchange() {
    const { rig } = this;
    if (!this.isConnected) return;
    const reports = [...this.statuses].map(([taskId, status]) => reportOf(taskId, status));
    const { ops } = planReports(rig.view, this.id, reports);
    if (ops.length > 0) rig.fixture.change({ ops });
    for (let take = this.watcher.take(); take.kind === 'events'; take = this.watcher.take())
      for (const event of take.events) this.feed.note(event);
    for (const task of this.feed.take().flatMap((id) => rig.view.task(id) ?? [])) {
      this.assignments.set(task.id, assignmentOf(rig.view, task));
      this.tasks.assign(this.assignments.get(task.id), undefined);
    }
    for (const [id, { state }] of this.executor.containers) {
      if (state === 'running' && this.crashes(this.assignments.get(id), id))
        this.executor.change(id, { state: 'exited', exitCode: this.exitCode });
    }
  }
}
