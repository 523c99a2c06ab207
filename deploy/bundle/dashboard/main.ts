import { bundleDashboard } from './dashboard.ts';

// Prints the dashboard's files as one JSON object, for a daemon that runs from a checkout.
process.stdout.write(JSON.stringify((await bundleDashboard()).files));
