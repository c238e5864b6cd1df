/** The server serves the installed package under this name (see ../files.ts). */
export { default } from 'uplot'
