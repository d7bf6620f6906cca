// The files in DIRECTORY that control the driver.

#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <sys/file.h>
#include <unistd.h>

#include "driver.h"

enum { IDLE_MIN_WIDTH = 3840, MAX_SESSIONS = 64 };

bool has_switch(const char *name) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", DIRECTORY, name);
    return access(path, F_OK) == 0;
}

int switch_value(const char *name, int fallback) {
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", DIRECTORY, name);
    FILE *file = fopen(path, "re");
    if (!file) return fallback;
    int value;
    if (fscanf(file, "%d", &value) != 1) value = fallback;
    fclose(file);
    return value;
}

bool is_idle_at(int width) {
    return width >= IDLE_MIN_WIDTH && has_switch("idle");
}

int lock_free_session(void) {
    static atomic_int requests;
    bool is_first = atomic_fetch_add(&requests, 1) == 0;
    if (is_first && has_switch("busy-once")) return -1;
    for (int index = 0; index < MAX_SESSIONS; index++) {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%s/session-%d", DIRECTORY, index);
        int lock = open(path, O_RDONLY | O_CLOEXEC);
        if (lock < 0) continue;
        if (flock(lock, LOCK_EX | LOCK_NB) == 0) return lock;
        close(lock);
    }
    return -1;
}
