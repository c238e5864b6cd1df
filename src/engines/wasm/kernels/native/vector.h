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

INLINE float sumOf(Vector x) {
#if LANES == 16
  __m256 eight = _mm512_castps512_ps256(x) + _mm512_extractf32x8_ps(x, 1);
#else
  __m256 eight = x;
#endif
  __m128 four = _mm256_castps256_ps128(eight) + _mm256_extractf128_ps(eight, 1);
  four += _mm_movehl_ps(four, four);
  return four[0] + four[1];
}
