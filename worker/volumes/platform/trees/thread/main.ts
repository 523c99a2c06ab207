import { parentPort } from 'node:worker_threads';
import { jobs, type FileJobs } from './jobs.ts';

// An error ends the thread, and reaches the caller with its `code`.
parentPort?.on('message', ([name, args]: [keyof FileJobs, unknown[]]) => {
  parentPort?.postMessage(Reflect.apply(jobs[name], jobs, args));
});
