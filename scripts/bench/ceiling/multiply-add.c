/* Prints the GFLOP/s of one core that does nothing but multiply-adds in its registers, with the widest vectors that it has. */
#include <stdio.h>
#include <time.h>

#ifdef __AVX512F__
#define LANES 16
#else
#define LANES 8
#endif
/* Independent sums. Two units with a latency of four cycles need eight, and AVX2 has 16 registers. */
#define SUMS 12
#define PASSES 200000000L

typedef float Vector __attribute__((vector_size(LANES * 4)));

int main(void) {
  volatile float unknown = 0.5f;
  Vector sums[SUMS], factor = (Vector){0} + unknown;
  for (int i = 0; i < SUMS; i++) sums[i] = (Vector){0} + unknown;
  clock_t began = clock();
  for (long pass = 0; pass < PASSES; pass++) {
#pragma GCC unroll 16
    for (int i = 0; i < SUMS; i++) sums[i] = sums[i] * factor + factor;
  }
  double seconds = (double)(clock() - began) / CLOCKS_PER_SEC;
  for (int i = 0; i < SUMS; i++) for (int lane = 0; lane < LANES; lane++) unknown = sums[i][lane];
  printf("%f\n", 2.0 * LANES * SUMS * PASSES / seconds / 1e9);
  return 0;
}
