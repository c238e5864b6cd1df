/*
 * Products with one panel of columns, of which only the first few are not padding: a critic's last layer, or that of a few actions. The tiles of
 * product.h would spend a vector on each element of A, so these kernels take whole vectors of A instead.
 */
#include "product.h"

/* The most columns in use, and the greatest depth. */
#define THIN_COLUMNS 4
#define THIN_DEPTH 256
/* Vectors of A's rows that are summed side by side. */
#define THIN_VECTORS 4

INLINE int isStrided(Axis axis, uint32_t count) { return !axis.table && axis.period >= count; }

/* The columns of B up to the last one that is not all zero, and at least one. */
INLINE int usedColumns(const char *b, uint32_t step, int depth) {
  __m256 any = {0};
  for (int k = 0; k < depth; k++, b += step) any = _mm256_or_ps(any, _mm256_loadu_ps((const float *)b));
  return 32 - __builtin_clz(1 | _mm256_movemask_ps(_mm256_cmp_ps(any, (__m256){0}, _CMP_NEQ_UQ)));
}

/* Adds A times `column` to a column of C, where A's rows are contiguous: a forward pass. */
INLINE void addByRows(const char *a, uint64_t aStep, const Vector *column, char *c, uint64_t cStep, int rows, int depth) {
  for (int row = 0; row < rows; row += 8) {
    int first = least(row, rows - 8);
    Vector sums[8] = {0};
    for (int v = 0; v < depth / LANES; v++) UNROLLED (int i = 0; i < 8; i++) sums[i] += ((const Vector *)(a + (first + i) * aStep))[v] * column[v];
    __m256 totals = sumsOf(sums);
    UNROLLED (int i = 0; i < 8; i++) if (first + i >= row) *(float *)(c + (first + i) * cStep) += totals[i];
  }
}

/* The same, where A's columns are contiguous: the gradient of the weights. */
INLINE void addByColumns(const char *a, uint64_t aStep, const float *column, char *c, uint64_t cStep, int rows, int depth) {
  for (int row = 0; row < rows; row += THIN_VECTORS * LANES) {
    Vector sums[THIN_VECTORS] = {0};
    for (int k = 0; k < depth; k++) UNROLLED (int v = 0; v < THIN_VECTORS; v++) sums[v] += ((const Vector *)(a + k * aStep + 4 * row))[v] * column[k];
    UNROLLED (int v = 0; v < THIN_VECTORS; v++) UNROLLED (int i = 0; i < LANES; i++) *(float *)(c + (row + v * LANES + i) * cStep) += sums[v][i];
  }
}

/* Returns 0, and does nothing, if the product is not of this kind. */
static __attribute__((noinline)) int multiplyThin(char *memory, const Product *p) {
  int rows = p->rows, depth = p->depth;
  if (p->columns != PANEL || p->epilogue != NONE || depth > THIN_DEPTH || p->bPanels.table || p->cPanels.table) return 0;
  if (!isStrided(p->aRows, rows) || !isStrided(p->aDepth, depth) || !isStrided(p->bDepth, depth) || !isStrided(p->cRows, rows)) return 0;
  int byRows = p->aDepth.step == 4 && depth % LANES == 0 && rows >= 8;
  if (!byRows && (p->aRows.step != 4 || rows % (THIN_VECTORS * LANES) != 0)) return 0;
  const char *a = memory + p->a, *b = memory + p->b;
  int used = usedColumns(b, p->bDepth.step, depth);
  if (used > THIN_COLUMNS) return 0;

  char *c = memory + p->c;
  uint64_t bStep = p->bDepth.step, cStep = p->cRows.step;
  __m256 bias = p->bias ? _mm256_loadu_ps((const float *)(memory + p->bias)) : (__m256){0};
  if (!p->add) for (int row = 0; row < rows; row++) _mm256_storeu_ps((float *)(c + row * cStep), bias);
  for (int j = 0; j < used; j++) {
    float column[THIN_DEPTH] __attribute__((aligned(64)));
    for (int k = 0; k < depth; k++) column[k] = ((const float *)(b + k * bStep))[j];
    if (byRows) addByRows(a, p->aRows.step, (const Vector *)column, c + 4 * j, cStep, rows, depth);
    else addByColumns(a, p->aDepth.step, column, c + 4 * j, cStep, rows, depth);
  }
  return 1;
}
