/*
 * The Node-API module around kernels.c. It exports `avx2` and `avx512`, each only where this CPU runs it. Each takes a block of the kernels' memory
 * whose first word is its own address there, and returns a function without arguments that runs the call in the rest of that block. The module has
 * no state and links no library, so one file serves every thread, Node and Linux on x86-64.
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

typedef Handle Callback(Handle env, Handle call);

static Handle runBlock(Handle env, Handle call, Run *run) {
  void *block;
  if (!napi_get_cb_info(env, call, NULL, NULL, NULL, &block)) run((char *)block - *(uint32_t *)block, (uint32_t *)block + 1);
  return NULL;
}

static Handle calledAvx2(Handle env, Handle call) { return runBlock(env, call, runAvx2); }

static Handle calledAvx512(Handle env, Handle call) { return runBlock(env, call, runAvx512); }

static Handle bind(Handle env, Handle call) {
  Handle array, function = NULL;
  size_t count = 1;
  void *called, *block;
  if (napi_get_cb_info(env, call, &count, &array, NULL, &called) || napi_get_typedarray_info(env, array, NULL, NULL, &block, NULL, NULL))
    napi_throw_type_error(env, NULL, "The native kernels take a typed array.");
  else napi_create_function(env, "run", SIZE_MAX, (Callback *)called, block, &function);
  return function;
}

static void offer(Handle env, Handle exports, const char *name, Callback *called) {
  Handle function;
  if (!napi_create_function(env, name, SIZE_MAX, bind, (void *)called, &function)) napi_set_named_property(env, exports, name, function);
}

__attribute__((visibility("default"))) Handle napi_register_module_v1(Handle env, Handle exports) {
  __builtin_cpu_init();
  if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("fma")) return exports;
  offer(env, exports, "avx2", calledAvx2);
  if (__builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512dq")) offer(env, exports, "avx512", calledAvx512);
  return exports;
}
