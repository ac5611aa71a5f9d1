#define _GNU_SOURCE
#include "clinux.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// Headers before Linux 5.11 lack the number, which is the same on x86-64 and ARM.
#ifndef SYS_epoll_pwait2
#define SYS_epoll_pwait2 441
#endif

// Old kernels answer newer system calls with ENOSYS, and containers' filters with any error they like.

struct clinux_origin clinux_origin(int descriptor) {
    struct clinux_origin origin = {0, 0};
    struct statx found;
    // Not glibc's statx, which hides ENOSYS and answers without the time: that would look like another file.
    if (syscall(SYS_statx, descriptor, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &found) != 0) return origin;
    if (found.stx_mask & STATX_INO) origin.number = found.stx_ino;
    if (found.stx_mask & STATX_BTIME)
        origin.made = (uint64_t)found.stx_btime.tv_sec * 1000000000 + found.stx_btime.tv_nsec;
    return origin;
}

int clinux_is_removed(int descriptor) {
    struct statx found;
    if (statx(descriptor, "", AT_EMPTY_PATH, STATX_NLINK, &found) == 0)
        return (found.stx_mask & STATX_NLINK) && found.stx_nlink == 0;
    struct stat status;
    return fstat(descriptor, &status) == 0 && status.st_nlink == 0;
}

int clinux_accept(int listener) {
    return accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

int clinux_epoll_wait(int epoll, struct clinux_event *events, int count, int64_t nanoseconds) {
    struct epoll_event raw[CLINUX_MAX_EVENTS];
    struct timespec span = {nanoseconds / 1000000000, nanoseconds % 1000000000};
    if (count > CLINUX_MAX_EVENTS) count = CLINUX_MAX_EVENTS;
    static atomic_bool lacks_pwait2;
    int found = -1;
    if (!lacks_pwait2) {
        // glibc has a wrapper only from 2.35 on.
        found = (int)syscall(SYS_epoll_pwait2, epoll, raw, count, nanoseconds < 0 ? NULL : &span, NULL, (size_t)0);
        // A real error comes back from epoll_wait as well.
        if (found < 0 && errno != EINTR) lacks_pwait2 = 1;
    }
    if (found < 0 && lacks_pwait2) {
        // Whole milliseconds, rounded up so that nobody waits in a circle.
        int64_t milliseconds = nanoseconds / 1000000 + (nanoseconds % 1000000 != 0);
        if (milliseconds > 60000) milliseconds = 60000;
        found = epoll_wait(epoll, raw, count, nanoseconds < 0 ? -1 : (int)milliseconds);
    }
    for (int i = 0; i < found; i++) {
        events[i].token = raw[i].data.u64;
        events[i].mask = raw[i].events;
    }
    return found;
}

int clinux_epoll_control(int epoll, int operation, int descriptor, uint32_t mask, uint64_t token) {
    struct epoll_event event = {.events = mask, .data.u64 = token};
    return epoll_ctl(epoll, operation, descriptor, &event);
}

int clinux_join(pthread_t thread, int64_t nanoseconds) {
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += nanoseconds / 1000000000 + (until.tv_nsec + nanoseconds % 1000000000) / 1000000000;
    until.tv_nsec = (until.tv_nsec + nanoseconds % 1000000000) % 1000000000;
    return pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &until);
}

void clinux_advise_heap(void) {
    static uintptr_t advised;
    uintptr_t end = (uintptr_t)sbrk(0);
    if (end == advised) return;
    uintptr_t start = advised & ~(uintptr_t)(getpagesize() - 1);
    if (advised != 0 && start < end) (void)madvise((void *)start, end - start, MADV_HUGEPAGE);
    advised = end;
}
