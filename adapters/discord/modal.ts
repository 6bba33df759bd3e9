import {
  type APILabelComponent,
  type APIModalInteractionResponseCallbackData,
  type APITextInputComponent,
  type APIUserSelectComponent,
  ComponentType,
  SelectMenuDefaultValueType,
  TextInputStyle,
} from 'discord.js';
import type { ButtonForm, ButtonFormField } from '../../src/core/chat/card.ts';
import { BESIDE_PICKER, pickerId } from '../../src/core/chat/form-inputs.ts';
import { fail } from '../../src/core/failure.ts';
import { truncate } from '../../src/core/text/untrusted.ts';
import { MODAL_FIELDS_MAX, MODAL_HINT_MAX, MODAL_INPUT_MAX, MODAL_LABEL_MAX, MODAL_TITLE_MAX } from './limits.ts';
import { escapeForDiscord, unformattedText } from './markdown.ts';
import { customId, FORM_PREFIX, PLACEHOLDER } from './render.ts';

/** Discord lets nobody pick more people at once. */
const PICKED_MAX = 25;

/** Renders the form that a button opens: text fields, whose custom ids are the names of their answers. */
export function renderModal(ref: string, { title, note, fields }: ButtonForm) {
  if (fields.length < 1 || fields.length > MODAL_FIELDS_MAX)
    return fail('internal', {
      what: 'The form was not shown',
      why: `it has ${fields.length} fields, and Discord takes 1 to ${MODAL_FIELDS_MAX}`,
      next: 'report this with the log',
    });
  const withPickers = fields.flatMap(renderWithPicker);
  const inputs = withPickers.length <= MODAL_FIELDS_MAX ? withPickers : fields.map(renderField);
  const text = note ? [{ type: ComponentType.TextDisplay, content: escapeForDiscord(note) } as const] : [];
  return {
    custom_id: customId(FORM_PREFIX, ref),
    title: unformattedText(title, MODAL_TITLE_MAX) || PLACEHOLDER,
    components: [...text, ...inputs].slice(-MODAL_FIELDS_MAX),
  } satisfies APIModalInteractionResponseCallbackData;
}

function renderField(field: ButtonFormField): APILabelComponent {
  const { name, label, hint, optional = false, long = false, most = MODAL_INPUT_MAX, value } = field;
  const maxLength = Math.min(most, MODAL_INPUT_MAX);
  const input: APITextInputComponent = {
    type: ComponentType.TextInput,
    custom_id: name,
    style: long ? TextInputStyle.Paragraph : TextInputStyle.Short,
    required: !optional,
    max_length: maxLength,
  };
  const shownHint = hint?.trim() && unformattedText(hint, MODAL_HINT_MAX);
  const labelled = {
    type: ComponentType.Label,
    label: unformattedText(label, MODAL_LABEL_MAX) || PLACEHOLDER,
  } as const;
  if (value) input.value = truncate(value, maxLength);
  // A placeholder cannot be read once something stands in the field.
  if (shownHint && value) return { ...labelled, description: shownHint, component: input };
  if (shownHint) input.placeholder = shownHint;
  return { ...labelled, component: input };
}

function renderWithPicker(field: ButtonFormField): APILabelComponent[] {
  const { name, hint = '', picker } = field;
  if (!picker || picker.accounts.length > PICKED_MAX) return [renderField(field)];
  const component: APIUserSelectComponent = {
    type: ComponentType.UserSelect,
    custom_id: pickerId(name, picker),
    required: false,
    min_values: 0,
    max_values: picker.isList ? PICKED_MAX : 1,
    default_values: picker.accounts.map((id) => ({ id, type: SelectMenuDefaultValueType.User })),
  };
  const value = picker.accounts.length > 0 ? undefined : field.value;
  return [
    { ...renderField(field), description: unformattedText(hint, MODAL_HINT_MAX) || undefined, component },
    renderField({ ...field, ...BESIDE_PICKER, optional: true, value }),
  ];
}
