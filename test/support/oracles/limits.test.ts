import { expect, test } from 'vitest';
import * as discord from '../../../adapters/discord/limits.ts';
import * as slack from '../../../adapters/slack/limits.ts';
import { limit, range } from './limits.ts';

const length = (where: string) => limit(where, 'max_len');
const count = (where: string) => limit(where, 'max_items');
const longest = (where: string) => range(where, 'len_range').max;

/** The most that the platform takes, for each limit of our adapter. */
const SLACK = {
  MESSAGE_BUDGET: limit('message.blocks (chat.postMessage)', 'cumulative_text'),
  FALLBACK_MAX: limit('message.text', 'recommended_len'),
  ALT_MAX: length('image.alt_text'),
  HEADER_MAX: length('header.text'),
  BUTTON_TEXT_MAX: length('button.text'),
  BUTTONS_MAX: count('actions.elements'),
  OPTION_TEXT_MAX: length('option.text'),
  OPTION_VALUE_MAX: length('option.value'),
  OPTIONS_MAX: count('static_select.options'),
  PLACEHOLDER_MAX: length('element.placeholder'),
  VIEW_TITLE_MAX: length('view.title'),
  VIEW_BLOCKS_MAX: range('view.blocks', 'range_items').max,
  PRIVATE_METADATA_MAX: length('view.private_metadata'),
  INPUT_TEXT_MAX: length('input.label'),
  TYPED_MAX: limit('plain_text_input.max_length', 'max'),
  LINE_MAX: longest('text_object.text'),
  FOOTER_MAX: longest('text_object.text'),
  FIELD_ERROR_MAX: longest('text_object.text'),
  DETAILS_MAX: longest('text_object.text'),
};

const DISCORD = {
  CONTENT_MAX: length('message.content'),
  EMBED_TITLE_MAX: length('embed.title'),
  EMBED_DESCRIPTION_MAX: length('embed.description'),
  EMBED_FOOTER_MAX: length('embed.footer.text'),
  BUTTONS_PER_ROW: limit('action_row', 'max_buttons'),
  ROWS_MAX: limit('message.components (legacy)', 'max_rows'),
  BUTTON_LABEL_MAX: length('button.label'),
  CUSTOM_ID_MAX: longest('component.custom_id'),
  MODAL_TITLE_MAX: longest('modal.title'),
  MODAL_FIELDS_MAX: range('modal.components', 'range_items').max,
  MODAL_LABEL_MAX: longest('label.label'),
  MODAL_HINT_MAX: length('label.description'),
  MODAL_INPUT_MAX: limit('text_input.value/max_length', 'max'),
  FILE_MAX: limit('attachment', 'max_size') * 1024 ** 2,
  ATTACHMENT_ALT_MAX: length('attachment.description'),
  NONCE_MAX: length('nonce'),
  THREAD_NAME_MAX: longest('thread name'),
  COMMAND_DESCRIPTION_MAX: longest('command.description'),
  COMMAND_OPTIONS_MAX: count('command.options'),
  COMMAND_CHOICES_MAX: count('command.option.choices'),
  COMMAND_TOTAL_MAX: length('command total'),
  CHOICE_MAX: longest('command.choice.name'),
  COMMANDS_MAX: count('commands global'),
};

test.each([
  ['Slack', slack, SLACK],
  ['Discord', discord, DISCORD],
])('every limit of our adapter is within what %s takes', (_, ours: object, theirs: Record<string, number>) => {
  const numbers = Object.entries(ours).filter((entry): entry is [string, number] => typeof entry[1] === 'number');
  expect(numbers.map(([name]) => name).sort()).toEqual(Object.keys(theirs).sort());
  expect(numbers.filter(([name, value]) => value > theirs[name]!)).toEqual([]);
});
