#define _GNU_SOURCE
#include "clinux.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static int redirect(int descriptor, const char *path, int flags) {
    int opened = open(path, flags, 0600);
    if (opened < 0) return -1;
    if (opened == descriptor) return 0;
    return dup2(opened, descriptor) < 0 ? -1 : close(opened);
}

int clinux_spawn(char *const arguments[], char *const environment[], const char *output,
                 int detaches) {
    pid_t parent = getpid();
    sigset_t none;
    sigemptyset(&none);
    // Until it executes the program, the child shares this memory and the caller is suspended.
    volatile int failure = 0;
    pid_t child = vfork();
    if (child == 0) {
        // The parent may have died before prctl took effect.
        int is_placed = detaches
            ? setsid() >= 0
            : prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent && setpgid(0, 0) == 0;
        if (is_placed && redirect(0, "/dev/null", O_RDONLY) == 0
            && redirect(1, output, O_WRONLY | O_CREAT | O_APPEND) == 0 && dup2(1, 2) == 2
            && sigprocmask(SIG_SETMASK, &none, NULL) == 0)
            execvpe(arguments[0], arguments, environment);
        failure = errno;
        _exit(127);
    }
    if (child < 0 || failure == 0) return child;
    while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
    errno = failure;
    return -1;
}
