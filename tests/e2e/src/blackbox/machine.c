// Disk and clock faults for one node of the black-box test. The node loads this with LD_PRELOAD.
//
// BLACKBOX_FAULT is the path of a symbolic link whose target names the current fault. Disk faults
// affect only the files under BLACKBOX_DISK.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define TWO_DAYS (2 * 24 * 3600)

// Declares `next`, the function of the C library that has this name.
#define NEXT(name)              \
    static typeof(name) *next;  \
    if (!next) next = dlsym(RTLD_NEXT, #name)

static bool link_starts_with(const char *link, const char *prefix) {
    char target[PATH_MAX];
    int saved = errno;
    ssize_t length = readlink(link, target, sizeof target), wanted = strlen(prefix);
    errno = saved;
    return length >= wanted && strncmp(target, prefix, wanted) == 0;
}

static bool has_fault(const char *prefix) {
    return link_starts_with(getenv("BLACKBOX_FAULT"), prefix);
}

// Blocks while the disk hangs. Then returns whether the call must fail, and sets errno if so.
static bool disk_fails(int file, const char *fault, int error) {
    if (!has_fault("disk-")) return false;
    char link[32];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (!link_starts_with(link, getenv("BLACKBOX_DISK"))) return false;
    while (has_fault("disk-hangs")) usleep(20000);
    if (!has_fault(fault)) return false;
    errno = error;
    return true;
}

ssize_t write(int file, const void *data, size_t size) {
    NEXT(write);
    return disk_fails(file, "disk-full", ENOSPC) ? -1 : next(file, data, size);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
    NEXT(writev);
    return disk_fails(file, "disk-full", ENOSPC) ? -1 : next(file, parts, count);
}

ssize_t pwrite64(int file, const void *data, size_t size, off64_t offset) {
    NEXT(pwrite64);
    return disk_fails(file, "disk-full", ENOSPC) ? -1 : next(file, data, size, offset);
}

int fsync(int file) {
    NEXT(fsync);
    return disk_fails(file, "disk-fails", EIO) ? -1 : next(file);
}

int fdatasync(int file) {
    NEXT(fdatasync);
    return disk_fails(file, "disk-fails", EIO) ? -1 : next(file);
}

int clock_gettime(clockid_t id, struct timespec *now) {
    NEXT(clock_gettime);
    if (next(id, now) != 0) return -1;
    if (id == CLOCK_REALTIME && has_fault("clock-")) {
        now->tv_sec += has_fault("clock-ahead") ? TWO_DAYS : -TWO_DAYS;
    }
    return 0;
}
