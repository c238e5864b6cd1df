/*
 * The native matrix product: C[rows, columns] = epilogue(A[rows, depth] B[depth, columns] + bias), or with C in the place of the bias.
 *
 * An element lies at its matrix's address plus one offset for each of its two indices. Dense layers, convolutions and the gradients of both differ
 * only in those offsets, so no image is ever unfolded. [Matthews 2018, arXiv 1607.00291]
 * A block of B is copied into the first-level cache, and tiles of C are summed over it in registers, while A is read in place.
 */
#pragma once
#include "vector.h"

/* Columns of B and C lie side by side in panels of this many, and their axes count panels. */
#define PANEL 8

/* Index i lies (i / period) * jump + (i % period) * step bytes in. A `table` other than 0 is the address of the second terms. */
typedef struct {
  uint32_t step, period, jump, table;
} Axis;

/* As in assembly/epilogue.ts. */
enum { NONE, RELU, TANH_SLOPE, RELU_SLOPE };

typedef struct {
  uint32_t a, b, c, rows, depth, columns;
  /* 0: none. */
  uint32_t bias;
  /* Whether C is added to. Its rows may then overlap, if there is no epilogue. */
  uint32_t add;
  uint32_t epilogue;
  /* The activations that a slope needs, laid out as C. */
  uint32_t outputs;
  /* Every call has room for twelve fields. */
  uint32_t unused[2];
  Axis aRows, aDepth, bDepth, bPanels, cRows, cPanels;
} Product;

/* Panels in a vector. */
#define PANELS (LANES / PANEL)
/* The widest tile: its sums, a row of B and one factor fill the 16 or 32 registers. */
#define WIDE_VECTORS (LANES / 4)
#define WIDE_ROWS 6
/* Narrower tiles: eight sums keep two multiply-add units busy. */
#define NARROW_ROWS 8
/* Rows of B in a block: 32 KiB with the widest tile. */
#define BLOCK_DEPTH 128
/* Rows of A and C for which a block of B is copied: the copy then costs under a hundredth. Whole tiles of both heights. */
#define BLOCK_ROWS 576

/* What the tiles of one block share. */
typedef struct {
  Vector b[BLOCK_DEPTH * WIDE_VECTORS] __attribute__((aligned(64)));
  Vector bias[WIDE_VECTORS];
  uint32_t aRows[BLOCK_ROWS + NARROW_ROWS], cRows[BLOCK_ROWS];
  uint32_t aDepth[BLOCK_DEPTH], bDepth[BLOCK_DEPTH];
  uint32_t bPanels[WIDE_VECTORS * PANELS], cPanels[WIDE_VECTORS * PANELS];
  const char *a, *outputs;
  char *c;
  int rows, depth, add, epilogue;
} Block;

INLINE int least(int a, int b) { return a < b ? a : b; }

/* The offsets of `count` indices from `first` on. */
static void expand(const char *memory, Axis axis, uint32_t first, int count, uint32_t *restrict offsets) {
  const uint32_t *table = (const uint32_t *)(memory + axis.table);
  uint32_t base = first / axis.period * axis.jump;
  for (int within = first % axis.period; count > 0; within = 0, base += axis.jump) {
    int length = least(count, axis.period - within);
    if (axis.table) for (int i = 0; i < length; i++) *offsets++ = base + table[within + i];
    else for (int i = 0; i < length; i++) *offsets++ = base + (within + i) * axis.step;
    count -= length;
  }
}

#if LANES == 16
INLINE Vector gather(const char *row, const uint32_t *panels) {
  __m256 low = _mm256_loadu_ps((const float *)(row + panels[0])), high = _mm256_loadu_ps((const float *)(row + panels[1]));
  return _mm512_insertf32x8(_mm512_castps256_ps512(low), high, 1);
}

INLINE void scatter(char *row, const uint32_t *panels, Vector value) {
  _mm256_storeu_ps((float *)(row + panels[0]), _mm512_castps512_ps256(value));
  _mm256_storeu_ps((float *)(row + panels[1]), _mm512_extractf32x8_ps(value, 1));
}
#else
INLINE Vector gather(const char *row, const uint32_t *panels) { return *(const Vector *)(row + panels[0]); }

INLINE void scatter(char *row, const uint32_t *panels, Vector value) { *(Vector *)(row + panels[0]) = value; }
#endif

/* Vector v of a row of C. `adjacent`: its panels lie side by side. */
INLINE Vector load(const char *row, const uint32_t *panels, int v, int adjacent) {
  return adjacent ? ((const Vector *)(row + panels[0]))[v] : gather(row, panels + v * PANELS);
}

/* One row of a tile. NaN stays NaN, as in assembly/epilogue.ts. */
INLINE void storeRow(const Block *restrict block, int row, Vector *sums, int vectors, int adjacent) {
  const uint32_t *panels = block->cPanels;
  const char *outputs = block->outputs + block->cRows[row];
  char *c = block->c + block->cRows[row];
  if (block->add) UNROLLED (int v = 0; v < vectors; v++) sums[v] += load(c, panels, v, adjacent);
  else UNROLLED (int v = 0; v < vectors; v++) sums[v] += block->bias[v];
  if (block->epilogue == RELU) {
    UNROLLED (int v = 0; v < vectors; v++) sums[v] = (Vector)((Bits)sums[v] & ~(sums[v] < 0));
  } else if (block->epilogue == RELU_SLOPE) {
    UNROLLED (int v = 0; v < vectors; v++) sums[v] = (Vector)((Bits)sums[v] & (load(outputs, panels, v, adjacent) > 0));
  } else if (block->epilogue == TANH_SLOPE) {
    UNROLLED (int v = 0; v < vectors; v++) {
      Vector output = load(outputs, panels, v, adjacent);
      sums[v] *= 1 - output * output;
    }
  }
  UNROLLED (int v = 0; v < vectors; v++) {
    if (adjacent) ((Vector *)(c + panels[0]))[v] = sums[v];
    else scatter(c, panels + v * PANELS, sums[v]);
  }
}

/* The `height` rows from `first` on. The last three arguments are constants at every call, so the sums stay in registers. */
INLINE void tile(const Block *restrict block, int first, int height, int vectors, int adjacent) {
  Vector sums[NARROW_ROWS][WIDE_VECTORS];
  const char *a[NARROW_ROWS];
  UNROLLED (int r = 0; r < height; r++) {
    a[r] = block->a + block->aRows[first + r];
    /* Keeps the compiler from adding the row's offset again at every step. */
    __asm__("" : "+r"(a[r]));
    UNROLLED (int v = 0; v < vectors; v++) sums[r][v] = (Vector){0};
  }
  const Vector *b = block->b;
  const uint32_t *k = block->aDepth, *end = k + block->depth;
  do {
    UNROLLED (int r = 0; r < height; r++) {
      float x = *(const float *)(a[r] + *k);
      UNROLLED (int v = 0; v < vectors; v++) sums[r][v] = PACKED(fmadd)(PACKED(set1)(x), b[v], sums[r][v]);
    }
    b += vectors;
  } while (++k < end);
  UNROLLED (int r = 0; r < height; r++) if (first + r < block->rows) storeRow(block, first + r, sums[r], vectors, adjacent);
}

INLINE void tiles(const Block *restrict block, int vectors, int adjacent) {
  int row = 0;
  if (vectors < WIDE_VECTORS) {
    for (; row < block->rows; row += NARROW_ROWS) tile(block, row, NARROW_ROWS, vectors, adjacent);
    return;
  }
  /* Batches are mostly powers of two, which leave two or four rows. */
  for (; row + WIDE_ROWS - 1 <= block->rows; row += WIDE_ROWS) tile(block, row, WIDE_ROWS, vectors, adjacent);
  for (; row < block->rows; row += 2) tile(block, row, 2, vectors, adjacent);
}

/* The offsets are copied first, because the compiler would otherwise load them again after every store. */
INLINE void copyBlock(const char *b, Block *restrict block, int vectors, int adjacent) {
  uint32_t panels[WIDE_VECTORS * PANELS];
  UNROLLED (int i = 0; i < vectors * PANELS; i++) panels[i] = block->bPanels[i];
  for (int i = 0, depth = block->depth; i < depth; i++) {
    const char *row = b + block->bDepth[i];
    UNROLLED (int v = 0; v < vectors; v++) block->b[i * vectors + v] = load(row, panels, v, adjacent);
  }
}

/* The block's columns from panel `first` on, `vectors` wide. A last panel that fills half a vector is computed twice. */
INLINE void strip(char *memory, const Product *p, Block *restrict block, int first, int vectors) {
  int panels = least(vectors * PANELS, p->columns / PANEL - first), adjacent = 1, isRowMajor = 1;
  uint32_t biases[WIDE_VECTORS * PANELS];
  expand(memory, p->bPanels, first, panels, block->bPanels);
  expand(memory, p->cPanels, first, panels, block->cPanels);
  UNROLLED (int i = 0; i < vectors * PANELS; i++) {
    int own = least(i, panels - 1);
    block->bPanels[i] = block->bPanels[own];
    block->cPanels[i] = block->cPanels[own];
    biases[i] = (first + own) * PANEL * 4;
    adjacent &= block->cPanels[i] == block->cPanels[0] + i * PANEL * 4;
    isRowMajor &= block->bPanels[i] == block->bPanels[0] + i * PANEL * 4;
  }
  UNROLLED (int v = 0; v < vectors; v++) block->bias[v] = p->bias ? gather(memory + p->bias, biases + v * PANELS) : (Vector){0};
  for (int k = 0; k < (int)p->depth; k += BLOCK_DEPTH) {
    block->depth = least(BLOCK_DEPTH, p->depth - k);
    block->add = k > 0 || p->add;
    block->epilogue = k + block->depth == (int)p->depth ? p->epilogue : NONE;
    expand(memory, p->aDepth, k, block->depth, block->aDepth);
    expand(memory, p->bDepth, k, block->depth, block->bDepth);
    if (isRowMajor) copyBlock(memory + p->b, block, vectors, 1);
    else copyBlock(memory + p->b, block, vectors, 0);
    if (adjacent) tiles(block, vectors, 1);
    else tiles(block, vectors, 0);
  }
}

static __attribute__((noinline)) void multiply(char *memory, const Product *p) {
  Block block;
  block.a = memory + p->a;
  block.c = memory + p->c;
  block.outputs = memory + p->outputs;
  for (int row = 0; row < (int)p->rows; row += BLOCK_ROWS) {
    block.rows = least(BLOCK_ROWS, p->rows - row);
    expand(memory, p->aRows, row, block.rows, block.aRows);
    expand(memory, p->cRows, row, block.rows, block.cRows);
    /* Rows that the last tile lacks are computed from the first, and not stored. */
    UNROLLED (int i = 0; i < NARROW_ROWS; i++) block.aRows[block.rows + i] = block.aRows[0];
    int panel = 0, panels = p->columns / PANEL;
    for (; panel + WIDE_VECTORS * PANELS <= panels; panel += WIDE_VECTORS * PANELS) strip(memory, p, &block, panel, WIDE_VECTORS);
    if (WIDE_VECTORS > 2) for (; panel + 2 * PANELS <= panels; panel += 2 * PANELS) strip(memory, p, &block, panel, 2);
    for (; panel < panels; panel += PANELS) strip(memory, p, &block, panel, 1);
  }
}
