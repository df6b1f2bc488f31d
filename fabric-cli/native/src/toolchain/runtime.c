/*
 * The C functions that an executable expects from GraalVM's liblibchelper.a and libjvm.a, which are not on Maven
 * Central. The builder's @CFunction declarations and the JDK's jvm.h define their contracts. Linux on x86-64 only.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <jni.h>
#include <locale.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "amd64cpufeatures.h"
#include "svm_locale.h"

#define NANOS_PER_SECOND 1000000000L

/* CPU features */

#define DETECT(field, name) features->field = !!__builtin_cpu_supports(name)

void determineCPUFeatures(CPUFeatures *features) {
  __builtin_cpu_init();
  /* Every x86-64 CPU has these. */
  features->fCX8 = features->fCMOV = features->fFXSR = features->fMMX = 1;
  features->fSSE = features->fSSE2 = features->fTSC = 1;
  DETECT(fSSE3, "sse3");
  DETECT(fSSSE3, "ssse3");
  DETECT(fSSE4_1, "sse4.1");
  DETECT(fSSE4_2, "sse4.2");
  DETECT(fPOPCNT, "popcnt");
  DETECT(fLZCNT, "lzcnt");
  DETECT(fAVX, "avx");
  DETECT(fVZEROUPPER, "avx");
  DETECT(fAVX2, "avx2");
  DETECT(fAES, "aes");
  DETECT(fCLMUL, "pclmul");
  DETECT(fBMI1, "bmi");
  DETECT(fBMI2, "bmi2");
  DETECT(fADX, "adx");
  DETECT(fSHA, "sha");
  DETECT(fFMA, "fma");
  DETECT(fF16C, "f16c");
}

/* Returns 1 if the CPU lacks a required feature. The mask is the bitwise complement of the required features. */
int checkCPUFeatures(unsigned char *mask) {
  CPUFeatures features = {0};
  determineCPUFeatures(&features);
  for (size_t i = 0; i < sizeof features; i++) {
    if ((mask[i] | ((unsigned char *)&features)[i]) != 0xff) return 1;
  }
  return 0;
}

int checkCPUFeaturesOrExit(unsigned char *mask, char *message) {
  if (checkCPUFeatures(mask)) {
    fputs(message, stderr);
    exit(1);
  }
  return 0;
}

/* Signals: the handler counts them, and wakes a Java thread that dispatches them. */

static sem_t signal_semaphore;
static atomic_int pending_signals[NSIG];

static void count_signal(int number) {
  int saved_errno = errno;
  pending_signals[number]++;
  sem_post(&signal_semaphore);
  errno = saved_errno;
}

int cSunMiscSignal_open(void) { return sem_init(&signal_semaphore, 0, 0); }
int cSunMiscSignal_close(void) { return sem_destroy(&signal_semaphore); }
int cSunMiscSignal_awaitSemaphore(void) { return sem_wait(&signal_semaphore) == 0 || errno == EINTR ? 0 : -1; }
int cSunMiscSignal_signalSemaphore(void) { return sem_post(&signal_semaphore); }
int cSunMiscSignal_signalRangeCheck(int number) { return number > 0 && number < NSIG; }
void *cSunMiscSignal_signalHandlerFunctionPointer(void) { return count_signal; }

int cSunMiscSignal_checkPendingSignal(void) {
  for (int number = 1; number < NSIG; number++) {
    if (pending_signals[number] > 0) {
      pending_signals[number]--;
      return number;
    }
  }
  return -1;
}

/* Locale and time zone. The fabric command has only English messages. */

static svm_locale_props_t english = {.display_language = "en", .format_language = "en"};

int svm_initialize_locale(void) {
  setlocale(LC_ALL, "");
  return SVM_LOCALE_INITIALIZATION_SUCCEEDED;
}

svm_locale_props_t *svm_get_locale(void) { return &english; }

char *findJavaTZ_md(const char *java_home);
char *SVM_FindJavaTZmd(const char *mappings, int length) { return findJavaTZ_md(NULL); }

/* Variables and variadic functions of the C library, which Java code cannot use directly. */

char **getEnviron(void) { return environ; }
int getThreadId(void) { return syscall(SYS_gettid); }
int fprintfSD(FILE *stream, const char *format, char *text, int number) { return fprintf(stream, format, text, number); }
int openSII(const char *path, int flags, int mode) { return open(path, flags, mode); }
int openatISII(int directory, const char *path, int flags, int mode) { return openat(directory, path, flags, mode); }

void *mremapP(void *address, size_t old_size, size_t new_size, int flags, void *new_address) {
  return mremap(address, old_size, new_size, flags, new_address);
}

/* Used only by thread monitoring and runtime compilation, which the executable lacks. */

long getThreadUserTimeSlow(int thread) { return -1; }
void codeSynchronization_clearCache(long start, long size) {}

/* The functions of HotSpot that the JDK's libraries call. */

void initialize(void) {}
void JVM_BeforeHalt(void) {}
void JVM_Halt(int status) { exit(status); }
jboolean JVM_IsStaticallyLinked(void) { return JNI_TRUE; }
void *JVM_FindLibraryEntry(void *library, const char *name) { return dlsym(library, name); }

int JVM_ActiveProcessorCount(void) {
  cpu_set_t allowed;
  return sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN);
}

static jlong nanos(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return now.tv_sec * NANOS_PER_SECOND + now.tv_nsec;
}

jlong JVM_CurrentTimeMillis(JNIEnv *env, jclass type) { return nanos(CLOCK_REALTIME) / 1000000; }
jlong JVM_NanoTime(JNIEnv *env, jclass type) { return nanos(CLOCK_MONOTONIC); }

/* Returns the nanoseconds since an offset from the epoch, or -1 if that is 2^32 seconds or more away. */
jlong JVM_GetNanoTimeAdjustment(JNIEnv *env, jclass type, jlong offset_seconds) {
  jlong now = nanos(CLOCK_REALTIME);
  jlong seconds = now / NANOS_PER_SECOND - offset_seconds;
  return labs(seconds) >= 1L << 32 ? -1 : seconds * NANOS_PER_SECOND + now % NANOS_PER_SECOND;
}

jlong Java_jdk_internal_misc_VM_getNanoTimeAdjustment(JNIEnv *env, jclass type, jlong offset_seconds) {
  return JVM_GetNanoTimeAdjustment(env, type, offset_seconds);
}

int jio_vfprintf(FILE *stream, const char *format, va_list arguments) { return vfprintf(stream, format, arguments); }

/* Unlike vsnprintf, this returns -1 if the text is truncated. */
int jio_vsnprintf(char *buffer, size_t size, const char *format, va_list arguments) {
  int length = vsnprintf(buffer, size, format, arguments);
  return length < 0 || (size_t)length >= size ? -1 : length;
}

int jio_fprintf(FILE *stream, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  int length = jio_vfprintf(stream, format, arguments);
  va_end(arguments);
  return length;
}

int jio_snprintf(char *buffer, size_t size, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  int length = jio_vsnprintf(buffer, size, format, arguments);
  va_end(arguments);
  return length;
}
