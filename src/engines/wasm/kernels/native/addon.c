/*
 * The Node-API module around kernels.c. It exports `avx2` and `avx512`, each only where this CPU runs it, as functions of two typed arrays: the
 * start of the kernels' memory, and a call. It has no state and links no library, so one file serves every thread, Node and Linux on x86-64.
 */
#include <stddef.h>
#include <stdint.h>

/* What is used of Node-API version 1, whose handles are opaque and whose binary interface is stable: building needs none of Node's headers. */
typedef void *Handle;
int napi_get_cb_info(Handle env, Handle call, size_t *count, Handle *arguments, Handle *receiver, void **data);
int napi_get_typedarray_info(Handle env, Handle array, int *type, size_t *length, void **data, Handle *buffer, size_t *offset);
int napi_create_function(Handle env, const char *name, size_t length, Handle (*body)(Handle, Handle), void *data, Handle *result);
int napi_set_named_property(Handle env, Handle object, const char *name, Handle value);
int napi_throw_type_error(Handle env, const char *code, const char *message);

typedef void Run(char *memory, const uint32_t *call);
Run runAvx2, runAvx512;

static Handle called(Handle env, Handle call) {
  Handle arguments[2];
  size_t count = 2;
  void *run, *memory, *words;
  int failed = napi_get_cb_info(env, call, &count, arguments, NULL, &run) ||
               napi_get_typedarray_info(env, arguments[0], NULL, NULL, &memory, NULL, NULL) ||
               napi_get_typedarray_info(env, arguments[1], NULL, NULL, &words, NULL, NULL);
  if (failed) napi_throw_type_error(env, NULL, "The native kernels take two typed arrays.");
  else ((Run *)run)(memory, words);
  return NULL;
}

static void offer(Handle env, Handle exports, const char *name, Run *run) {
  Handle function;
  if (!napi_create_function(env, name, SIZE_MAX, called, (void *)run, &function)) napi_set_named_property(env, exports, name, function);
}

__attribute__((visibility("default"))) Handle napi_register_module_v1(Handle env, Handle exports) {
  __builtin_cpu_init();
  if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma")) return exports;
  offer(env, exports, "avx2", runAvx2);
  if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512dq")) offer(env, exports, "avx512", runAvx512);
  return exports;
}
