// Stands for a daemon that is killed during the pause of a checkpoint.
import { EngineClient } from '../../../../../common/platform/engine/client.ts';
import { checkpointNode } from '../checkpoint-node.ts';

const [socketPath, directory, volume] = process.argv.slice(2);
await checkpointNode(new EngineClient(socketPath), directory).pause(volume);
process.kill(process.pid, 'SIGKILL');
