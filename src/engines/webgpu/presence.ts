/** Tells from a few files whether this machine may have a GPU that WebGPU can use. Nothing is loaded, so the answer costs no time. */
import { existsSync, readdirSync } from 'node:fs'

/** The folders in which Linux's Vulkan loader finds drivers, unless a variable names them. */
const DRIVER_FOLDERS = ['/usr/share/vulkan/icd.d', '/usr/local/share/vulkan/icd.d', '/etc/vulkan/icd.d']

/** Every Mac has a GPU, and Windows cannot be asked cheaply. Linux needs the device file of a GPU, and a Vulkan driver. */
export function mayHaveGpu(): boolean {
  if (process.platform !== 'linux') return true
  const { VK_DRIVER_FILES, VK_ICD_FILENAMES, VK_ADD_DRIVER_FILES } = process.env
  const hasDevice = existsSync('/dev/nvidiactl') || existsSync('/dev/dxg') || namesIn('/dev/dri').some((name) => name.startsWith('renderD'))
  return hasDevice && (Boolean(VK_DRIVER_FILES || VK_ICD_FILENAMES || VK_ADD_DRIVER_FILES) || DRIVER_FOLDERS.flatMap(namesIn).length > 0)
}

function namesIn(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : []
}
