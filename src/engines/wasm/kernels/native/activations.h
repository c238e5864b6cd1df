/* assembly/activations.ts for rows of whole vectors, with the approximations of assembly/maths.ts. */
#include "vector.h"

typedef struct {
  uint32_t x, y, stride, rows, columns;
} Rows;

INLINE Vector sigmoid(Vector x) {
  x = clamp(-x, -87, 88);
  Vector shifted = x * 1.44269504088896341f + 12582912, n = shifted - 12582912;
  Vector r = n * 2.12194440e-4f + (n * -0.693359375f + x);
  Vector p = ((((1.9875691500e-4f * r + 1.3981999507e-3f) * r + 8.3334519073e-3f) * r + 4.1665795894e-2f) * r + 1.6666665459e-1f) * r + 0.5f;
  Vector twoToN = (Vector)(((Bits)shifted << 23) + (Bits)PACKED(set1)(1));
  return 1 / (1 + ((p * r + 1) * r + 1) * twoToN);
}

INLINE void tanhOf(Vector x, Vector *y) {
  x = clamp(x, -7.9f, 7.9f);
  Vector z = x * x;
  Vector p = ((1.1531847121659666e-5f * z + 2.960474230349064e-3f) * z + 0.129344180226326f) * z + 0.9999998807907104f;
  Vector q = (((2.4925503794293036e-7f * z + 2.4001215933822095e-4f) * z + 2.385408617556095e-2f) * z + 0.46267643570899963f) * z + 1;
  *y = x * p / q;
}

INLINE void siluOf(Vector x, Vector *y) { *y = x * sigmoid(x); }

INLINE void timesSiluSlope(Vector x, Vector *y) {
  Vector s = sigmoid(x);
  *y *= s * (x * (1 - s) + 1);
}

INLINE void each(char *memory, Rows p, void apply(Vector x, Vector *y)) {
  for (; p.rows > 0; p.rows--, p.x += p.stride, p.y += p.stride) {
    Vector *x = (Vector *)(memory + p.x), *y = (Vector *)(memory + p.y);
    for (uint32_t v = 0; v < p.columns / LANES; v++) apply(x[v], y + v);
  }
}
