/** The kinds of files that `report` writes, by their flags. */

import { PICTURE_MARK } from '../../observe/comparison/picture.ts'
import { CURVES_HEADER } from '../../observe/reports/curves-csv.ts'
import { REPORT_GENERATOR } from '../../observe/reports/report-page.ts'

export const REPORT_FILES = {
  out: { what: 'report', mark: new RegExp(`content="${REPORT_GENERATOR}"`) },
  csv: { what: 'table of a report', mark: new RegExp(`^${CURVES_HEADER}`) },
  svg: { what: 'picture of a report', mark: PICTURE_MARK },
}
