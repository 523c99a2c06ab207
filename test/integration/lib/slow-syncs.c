// Preloaded into a daemon, this delays each durable write by the milliseconds in the file that SLOW_SYNCS names.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void delay(void) {
  const char *path = getenv("SLOW_SYNCS");
  FILE *file = path ? fopen(path, "re") : NULL;
  unsigned ms = 0;
  if (!file) return;
  if (fscanf(file, "%u", &ms) == 1) usleep(ms * 1000);
  fclose(file);
}

int fsync(int fd) {
  delay();
  return ((int (*)(int))dlsym(RTLD_NEXT, "fsync"))(fd);
}

int fdatasync(int fd) {
  delay();
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(fd);
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t offset) {
  if (fcntl(fd, F_GETFL) & O_DSYNC) delay();
  return ((ssize_t (*)(int, const void *, size_t, off64_t))dlsym(RTLD_NEXT, "pwrite64"))(fd, bytes, length, offset);
}
