// Serves a backup location on the given address and port, until its input ends.
import { restServer } from '../../../integration/lib/rest-server.ts';

const [address, port] = process.argv.slice(2);
restServer([]).listen(Number(port), address, () => console.log('listening'));
process.stdin.resume().on('end', () => process.exit());
