/* assembly/activations.ts for rows of whole vectors, with the approximations of assembly/maths.ts. */
#pragma once
#include "vector.h"

typedef struct {
  uint32_t x, y, stride, rows, columns, add;
} Rows;

#if LANES == 16
/* exp(-x) is 2^(n / 16) from a table in one register, times a series for the small rest. Newton's step takes less time than a division. */
INLINE Vector sigmoid(Vector x) {
  const Vector powers = {1.00000000f, 1.04427378f, 1.09050773f, 1.13878863f, 1.18920712f, 1.24185781f, 1.29683955f, 1.35425555f,
                         1.41421356f, 1.47682615f, 1.54221083f, 1.61049033f, 1.68179283f, 1.75625216f, 1.83400809f, 1.91520656f};
  x = clamp(x, -88, 87);
  Vector shifted = x * -1.44269504088896341f + 786432, n = shifted - 786432;
  Vector r = n * -0.693147180559945309f - x;
  Vector rest = ((r * (1.0f / 6) + 0.5f) * r + 1) * r + 1;
  Vector divisor = _mm512_scalef_ps(_mm512_permutexvar_ps((__m512i)shifted, powers), n) * rest + 1, rough = _mm512_rcp14_ps(divisor);
  return rough * (2 - divisor * rough);
}
#else
INLINE Vector sigmoid(Vector x) {
  x = clamp(-x, -87, 88);
  Vector shifted = x * 1.44269504088896341f + 12582912, n = shifted - 12582912;
  Vector r = n * 2.12194440e-4f + (n * -0.693359375f + x);
  Vector p = ((((1.9875691500e-4f * r + 1.3981999507e-3f) * r + 8.3334519073e-3f) * r + 4.1665795894e-2f) * r + 1.6666665459e-1f) * r + 0.5f;
  Vector twoToN = (Vector)(((Bits)shifted << 23) + (Bits)PACKED(set1)(1));
  return 1 / (1 + ((p * r + 1) * r + 1) * twoToN);
}
#endif

INLINE Vector tanhOf(Vector *input) {
  Vector x = clamp(*input, -7.9f, 7.9f);
  Vector z = x * x;
  Vector p = ((1.1531847121659666e-5f * z + 2.960474230349064e-3f) * z + 0.129344180226326f) * z + 0.9999998807907104f;
  Vector q = (((2.4925503794293036e-7f * z + 2.4001215933822095e-4f) * z + 2.385408617556095e-2f) * z + 0.46267643570899963f) * z + 1;
  return x * p / q;
}

/* Also replaces the input by the slope there. */
INLINE Vector siluOf(Vector *input) {
  Vector x = *input, s = sigmoid(x), y = x * s;
  *input = (y + s) - y * s;
  return y;
}

INLINE void each(char *memory, Rows p, Vector apply(Vector *input)) {
  for (; p.rows > 0; p.rows--, p.x += p.stride, p.y += p.stride) {
    Vector *x = (Vector *)(memory + p.x), *y = (Vector *)(memory + p.y);
    for (uint32_t v = 0; v < p.columns / LANES; v++) y[v] = apply(x + v);
  }
}

/* The sums of the columns of x go to y, or are added to y: the gradient of a layer's bias. */
INLINE void columnSums(char *memory, Rows p) {
  for (uint32_t v = 0; v < p.columns / LANES; v++) {
    const char *x = memory + p.x + v * sizeof(Vector);
    Vector *y = (Vector *)(memory + p.y) + v, sums[4] = {0};
    uint32_t rows = p.rows;
    for (; rows >= 4; rows -= 4) UNROLLED (int i = 0; i < 4; i++, x += p.stride) sums[i] += *(const Vector *)x;
    for (; rows > 0; rows--, x += p.stride) sums[0] += *(const Vector *)x;
    if (p.add) sums[0] += *y;
    *y = (sums[0] + sums[1]) + (sums[2] + sums[3]);
  }
}
