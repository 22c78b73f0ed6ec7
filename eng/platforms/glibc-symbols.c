/* What Debian's libstdc++, libgcc and OpenSSL need from glibc, and musl lacks. Only check.sh uses it. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

char __libc_single_threaded;

/* The processor has no known features, so RocksDB takes its plain code. */
unsigned __cpu_model[4];
int __cpu_indicator_init(void) { return 0; }

/* Destructors of a thread's variables tell the runtime of its end. Otherwise it would read their freed memory. */
struct destructor {
    void (*destroy)(void *);
    void *object;
    struct destructor *earlier;
};

static pthread_key_t destructors;

static void run_destructors(void *last) {
    for (struct destructor *each = last, *earlier; each; each = earlier) {
        each->destroy(each->object);
        earlier = each->earlier;
        free(each);
    }
}

__attribute__((constructor)) static void create_destructors(void) {
    if (pthread_key_create(&destructors, run_destructors) != 0) {
        abort();
    }
}

int __cxa_thread_atexit_impl(void (*destroy)(void *), void *object, void *library) {
    struct destructor *added = malloc(sizeof *added);
    if (!added) {
        return -1;
    }
    *added = (struct destructor){destroy, object, pthread_getspecific(destructors)};
    return pthread_setspecific(destructors, added);
}

/* OpenSSL has no asynchronous jobs if the first of these fails. */
int getcontext(void *context) { return -1; }
void makecontext(void) { abort(); }
void setcontext(void) { abort(); }

long __fdelt_chk(long descriptor) { return descriptor / 64; }
void *__memcpy_chk(void *to, const void *from, size_t bytes, size_t room) { return memcpy(to, from, bytes); }
void *__memset_chk(void *to, int value, size_t bytes, size_t room) { return memset(to, value, bytes); }
char *__strcat_chk(char *to, const char *from, size_t room) { return strcat(to, from); }
void __syslog_chk(int priority, int flag, const char *format, ...) {}
int __vfprintf_chk(FILE *file, int flag, const char *format, va_list values) { return vfprintf(file, format, values); }

int __fprintf_chk(FILE *file, int flag, const char *format, ...) {
    va_list values;
    va_start(values, format);
    int length = vfprintf(file, format, values);
    va_end(values);
    return length;
}

int __sprintf_chk(char *to, int flag, size_t room, const char *format, ...) {
    va_list values;
    va_start(values, format);
    int length = vsprintf(to, format, values);
    va_end(values);
    return length;
}

size_t __strftime_l(char *to, size_t room, const char *format, const struct tm *time, locale_t locale) {
    return strftime_l(to, room, format, time, locale);
}

unsigned arc4random(void) {
    unsigned value;
    if (getrandom(&value, sizeof value, 0) != sizeof value) {
        abort();
    }
    return value;
}

/* dlfo_map_start holds the address that is searched. */
static int find_frames(struct dl_phdr_info *library, size_t size, void *data) {
    struct dl_find_object *result = data;
    int contains = 0;
    result->dlfo_eh_frame = NULL;
    for (const ElfW(Phdr) *segment = library->dlpi_phdr; segment < library->dlpi_phdr + library->dlpi_phnum; segment++) {
        ElfW(Addr) start = library->dlpi_addr + segment->p_vaddr;
        contains |= segment->p_type == PT_LOAD && (ElfW(Addr))result->dlfo_map_start - start < segment->p_memsz;
        if (segment->p_type == PT_GNU_EH_FRAME) {
            result->dlfo_eh_frame = (void *)start;
        }
    }
    return contains;
}

/* libgcc finds the tables of a C++ exception with it. */
int _dl_find_object(void *address, struct dl_find_object *result) {
    result->dlfo_map_start = address;
    return dl_iterate_phdr(find_frames, result) ? 0 : -1;
}
