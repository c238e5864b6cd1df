// biome-ignore-all lint/performance/noReExportAll: it stands in for a package that does the same
import '@tensorflow/tfjs-core/dist/public/chained_ops/register_all_chained_ops'

export * from '@tensorflow/tfjs-backend-cpu'
export * from '@tensorflow/tfjs-core'
export * from '@tensorflow/tfjs-layers'
