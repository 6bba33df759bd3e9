/** What Slack takes; it counts code points, and these are UTF-16 units (never fewer). */

/** Text of one message over all blocks. Undocumented; a message of 11,341 was refused. */
export const MESSAGE_BUDGET = 10_000;
/** Fallback text beside blocks, after escaping; longer is allowed but not recommended. */
export const FALLBACK_MAX = 4_000;
/** What an image says to whoever cannot see it. */
export const ALT_MAX = 1_000;
export const HEADER_MAX = 150;
export const BUTTON_LABEL_MAX = 75;
export const BUTTONS_MAX = 25;
export const OPTION_TEXT_MAX = 75;
/** The types say 75, other sources 150. */
export const OPTION_VALUE_MAX = 75;
export const OPTIONS_MAX = 100;
export const PLACEHOLDER_MAX = 150;
export const VIEW_TITLE_MAX = 24;
export const VIEW_BLOCKS_MAX = 100;
export const PRIVATE_METADATA_MAX = 3_000;
export const INPUT_TEXT_MAX = 2_000;
export const TYPED_MAX = 3_000;

/** Ours, so that one endless line does not push out all others. */
export const LINE_MAX = 600;
export const FOOTER_MAX = 400;
/** Below a field of a form; Slack names no limit. */
export const FIELD_ERROR_MAX = 300;
/** Slack folds nothing: details are small print, and there is not much of it. */
export const DETAILS_MAX = 1_500;
/** Rows of one table with the column names, and cells of a row. A message holds one table. */
export const TABLE_ROWS_MAX = 100;
export const TABLE_CELLS_MAX = 20;
/** Ours, of one cell. */
export const CELL_MAX = 600;
