// The build runs this for the manual page, also on systems where the daemon itself does not load.
import { daemonHelp } from './config.ts';

process.stdout.write(daemonHelp);
