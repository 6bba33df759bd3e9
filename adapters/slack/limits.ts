import { LONGEST_CARD_DETAILS, LONGEST_CARD_LINE } from '../../src/core/chat/card-limits.ts';

/** Slack's limits. It counts code points, and we count UTF-16 units, which are never fewer. */

/** This limits the text of one message over all blocks. It is undocumented; a message of 11,341 was refused. */
export const MESSAGE_BUDGET = 10_000;
/** This limits the fallback text beside blocks, after escaping. `chat.update` counts it in bytes, whatever its manual says. */
export const FALLBACK_MAX = 4_000;
/** This limits the description of an image. */
export const ALT_MAX = 1_000;
export const HEADER_MAX = 150;
export const BUTTON_TEXT_MAX = 75;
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

/** This limit is ours, so that one endless line does not push out all others. */
export const LINE_MAX = LONGEST_CARD_LINE;
export const FOOTER_MAX = 400;
/** An error stands below its field in a form. Slack names no limit for it. */
export const FIELD_ERROR_MAX = 300;
/** This limits details that are shown as small print. */
export const DETAILS_MAX = LONGEST_CARD_DETAILS;
