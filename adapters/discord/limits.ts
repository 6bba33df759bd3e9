import { MIB } from '../../src/core/basics/byte-units.ts';

/** Discord's limits, in characters or pieces. test/support/oracles/limits.json names the sources (discord.085 to discord.145). */

export const CONTENT_MAX = 2000;
export const EMBED_TITLE_MAX = 256;
export const EMBED_DESCRIPTION_MAX = 4096;
/** Discord allows 2,048; ours stays short so that one embed can never pass the 6,000 of all its texts together. */
export const EMBED_FOOTER_MAX = 400;
export const BUTTONS_PER_ROW = 5;
export const ROWS_MAX = 5;
export const BUTTON_LABEL_MAX = 80;
export const CUSTOM_ID_MAX = 100;
export const MODAL_TITLE_MAX = 45;
/** The OpenAPI file says 40, the documentation 5; 5 is what people can fill in. */
export const MODAL_FIELDS_MAX = 5;
export const MODAL_LABEL_MAX = 45;
export const MODAL_HINT_MAX = 100;
export const MODAL_INPUT_MAX = 4000;
/** A file may have this many bytes on a server that nobody boosts. */
export const FILE_MAX = 10 * MIB;
/** This limits the description of an attachment, which screen readers read aloud. */
export const ATTACHMENT_ALT_MAX = 1024;
export const NONCE_MAX = 25;
export const THREAD_NAME_MAX = 100;

export const COMMAND_NAME = /^[-_'\p{L}\p{N}\p{sc=Deva}\p{sc=Thai}]{1,32}$/u;
export const COMMAND_DESCRIPTION_MAX = 100;
export const COMMAND_OPTIONS_MAX = 25;
export const COMMAND_CHOICES_MAX = 25;
export const COMMAND_TOTAL_MAX = 8000;
/** This limits both the shown name and the value of a choice. */
export const CHOICE_MAX = 100;
/** A server may have this many root commands. */
export const COMMANDS_MAX = 100;
