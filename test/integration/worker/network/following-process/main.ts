// Runs the rule monitors, and prints what they suspect ten times a second.
import { NodeClock } from '../../../../../common/platform/clock.ts';
import { ProcessCommands } from '../../../../../worker/network/kernel/process-commands.ts';
import { RuleMonitors } from '../../../../../worker/network/rule-monitors.ts';

const commands = new ProcessCommands(process.env['PATH']);
const monitors = new RuleMonitors({ commands, clock: new NodeClock() });
setInterval(() => process.stdout.write(`${monitors.take()}\n`), 100);
await monitors.run(new AbortController().signal);
