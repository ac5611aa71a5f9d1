// The program of a pod's sandbox, which only keeps the pod's namespaces alive.
#include <signal.h>

int main(void) {
    sigset_t signals;
    int received;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, 0);
    return sigwait(&signals, &received);
}
