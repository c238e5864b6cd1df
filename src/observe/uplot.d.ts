/** The dashboard serves the installed package as `/uplot.js` (dashboard/files.ts), and a report embeds it (cli/pages/page-parts.ts). */
export { default } from 'uplot'
