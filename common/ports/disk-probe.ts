/**
 * Makes one small durable write on each file system that holds one of `directories`, one after the other. It never fails, and cannot be
 * cancelled: on a hung disk it holds one I/O thread until the disk answers.
 */
export type DiskProbe = (directories: readonly string[]) => Promise<void>;
