/* Vectors of LANES floats: 8 with AVX2 and FMA, 16 with AVX-512. The kernels are compiled once for each. */
#pragma once
#include <immintrin.h>
#include <stdint.h>

#define INLINE static inline __attribute__((always_inline))
#define UNROLLED _Pragma("GCC unroll 16") for

typedef float Vector __attribute__((vector_size(LANES * 4), aligned(4), may_alias));
typedef int32_t Bits __attribute__((vector_size(LANES * 4)));

#if LANES == 16
#define PACKED(operation) _mm512_##operation##_ps
#else
#define PACKED(operation) _mm256_##operation##_ps
#endif

/* NaN stays NaN: these instructions then return their second operand. */
INLINE Vector clamp(Vector x, float low, float high) { return PACKED(max)(PACKED(set1)(low), PACKED(min)(PACKED(set1)(high), x)); }

INLINE __m256 folded(Vector x) {
#if LANES == 16
  return _mm512_castps512_ps256(x) + _mm512_extractf32x8_ps(x, 1);
#else
  return x;
#endif
}

/* Lane i is the sum of the lanes of x[i]. */
INLINE __m256 sumsOf(const Vector x[8]) {
  __m256 low = _mm256_hadd_ps(_mm256_hadd_ps(folded(x[0]), folded(x[1])), _mm256_hadd_ps(folded(x[2]), folded(x[3])));
  __m256 high = _mm256_hadd_ps(_mm256_hadd_ps(folded(x[4]), folded(x[5])), _mm256_hadd_ps(folded(x[6]), folded(x[7])));
  return _mm256_permute2f128_ps(low, high, 0x21) + _mm256_blend_ps(low, high, 0xf0);
}

/* Stores `x` so that its lanes are later broadcast from memory, which needs no arithmetic unit. */
INLINE void spill(float *lanes, __m256 x) {
  _mm256_storeu_ps(lanes, x);
  __asm__("" : "+m"(*(float(*)[8])lanes));
}
