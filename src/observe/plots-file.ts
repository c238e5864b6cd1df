/**
 * Locates the plotting library's files: in the installed uplot package when running from source, and in copies beside this module in the
 * built package.
 */
import { IS_SOURCE, ownFile } from '../util/own-files.ts'
export const PLOTS_FILES = ['uPlot.iife.min.js', 'uPlot.min.css'] as const

export function plotsFile(name: (typeof PLOTS_FILES)[number]): URL {
  return IS_SOURCE ? new URL(import.meta.resolve(`uplot/dist/${name}`)) : ownFile(`observe/uplot/${name}`)
}
