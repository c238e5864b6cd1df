/*
 * assembly/layer-norm.ts for rows of one group of whole vectors. Each stage passes over several rows before the next begins: within a row, each would
 * wait for the sum of the one before.
 */
#include "activations.h"

/* LAYER_NORM_EPSILON of src/engines/layout/layout.ts. */
#define EPSILON 1e-5f
/* Rows of a stage, as many as `sumsOf` takes: with 256 units, those of three matrices fit the first-level cache. */
#define STAGE_ROWS 8
#define USUAL_WIDTH 64

/*
 * All matrices have one stride. Backward, `y` is the gradient at the output and `bias` that of the bias; both parameters' gradients are added to.
 * `slopes` is 0, or belongs to a SiLU before the norm, which the same pass then computes.
 */
typedef struct {
  uint32_t x, y, stride, rows, width, gain, bias, statistics, slopes, dx, dGain;
} Norm;

typedef struct {
  float mean, rate;
} Statistics;

#define ROW(matrix, i) ((Vector *)(memory + p.matrix + (uint64_t)(i) * p.stride))

INLINE void normRows(char *memory, Norm p, uint32_t first, int count) {
  Statistics *statistics = (Statistics *)(memory + p.statistics) + first;
  int vectors = p.width / LANES;
  float inverse = 1.0f / p.width, means[STAGE_ROWS], rates[STAGE_ROWS];
  Vector sums[STAGE_ROWS] = {0}, squares[STAGE_ROWS] = {0};
  if (p.slopes) for (int v = 0; v < vectors; v++) UNROLLED (int i = 0; i < count; i++) sums[i] += ROW(x, first + i)[v] = siluOf(ROW(slopes, first + i) + v);
  else for (int v = 0; v < vectors; v++) UNROLLED (int i = 0; i < count; i++) sums[i] += ROW(x, first + i)[v];
  spill(means, sumsOf(sums) * inverse);
  for (int v = 0; v < vectors; v++) {
    UNROLLED (int i = 0; i < count; i++) {
      Vector centred = ROW(x, first + i)[v] - means[i];
      squares[i] += centred * centred;
    }
  }
  spill(rates, 1 / _mm256_sqrt_ps(sumsOf(squares) * inverse + EPSILON));
  UNROLLED (int i = 0; i < count; i++) statistics[i] = (Statistics){means[i], rates[i]};
  for (int v = 0; v < vectors; v++) {
    Vector gain = ROW(gain, 0)[v], bias = ROW(bias, 0)[v];
    UNROLLED (int i = 0; i < count; i++) ROW(y, first + i)[v] = (ROW(x, first + i)[v] - means[i]) * rates[i] * gain + bias;
  }
}

INLINE void normGradientRows(char *memory, Norm p, uint32_t first, int count) {
  const Statistics *of = (const Statistics *)(memory + p.statistics) + first;
  int vectors = p.width / LANES;
  float inverse = 1.0f / p.width, meanE[STAGE_ROWS], meanEh[STAGE_ROWS];
  Vector sums[STAGE_ROWS] = {0}, products[STAGE_ROWS] = {0};
  for (int v = 0; v < vectors; v++) {
    Vector gain = ROW(gain, 0)[v], dGain = {0}, dBias = {0};
    UNROLLED (int i = 0; i < count; i++) {
      Vector d = ROW(y, first + i)[v], dh = d * ((ROW(x, first + i)[v] - of[i].mean) * of[i].rate);
      sums[i] += d * gain;
      products[i] += dh * gain;
      dGain += dh;
      dBias += d;
    }
    ROW(dGain, 0)[v] += dGain;
    ROW(bias, 0)[v] += dBias;
  }
  spill(meanE, sumsOf(sums) * inverse);
  spill(meanEh, sumsOf(products) * inverse);
  for (int i = 0; i < count; i++) {
    float mean = of[i].mean, rate = of[i].rate, shift = meanE[i], tilt = meanEh[i] * rate;
    const Vector *x = ROW(x, first + i), *d = ROW(y, first + i), *slopes = ROW(slopes, first + i);
    Vector *dx = ROW(dx, first + i);
    for (int v = 0; v < vectors; v++) {
      Vector inner = rate * (d[v] * ROW(gain, 0)[v] - shift - (x[v] - mean) * tilt);
      if (p.slopes) inner *= slopes[v];
      dx[v] = inner;
    }
  }
}

INLINE void inStages(char *memory, Norm p, void rows(char *, Norm, uint32_t first, int count)) {
  uint32_t first = 0;
  /* The default network's width is a constant in this loop, so the compiler unrolls the loops over a row. */
  if (p.width == USUAL_WIDTH) for (; first + STAGE_ROWS <= p.rows; first += STAGE_ROWS) rows(memory, p, first, STAGE_ROWS);
  for (; first + STAGE_ROWS <= p.rows; first += STAGE_ROWS) rows(memory, p, first, STAGE_ROWS);
  for (; first < p.rows; first++) rows(memory, p, first, 1);
}
