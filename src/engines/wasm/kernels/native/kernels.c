/*
 * The native kernels for one width of vectors, behind the function RUN. A call is a list of words that native.ts writes: the kernel, then the fields
 * of its structure. Addresses and strides are bytes in the kernels' memory. They come from a network's plan and are not checked.
 */
#include "activations.h"
#include "layer-norm.h"
#include "product.h"
#include "thin.h"

/* As in assembly/native.ts. */
enum { PRODUCT, TANH, SILU, NORM, NORM_GRADIENT, COLUMN_SUMS };

void RUN(char *memory, const uint32_t *call) {
  const void *fields = call + 1;
  switch (call[0]) {
    case PRODUCT: if (!multiplyThin(memory, fields)) multiply(memory, fields); break;
    case TANH: each(memory, *(const Rows *)fields, tanhOf); break;
    case SILU: each(memory, *(const Rows *)fields, siluOf); break;
    case NORM: inStages(memory, *(const Norm *)fields, normRows); break;
    case NORM_GRADIENT: inStages(memory, *(const Norm *)fields, normGradientRows); break;
    case COLUMN_SUMS: columnSums(memory, *(const Rows *)fields); break;
  }
}
