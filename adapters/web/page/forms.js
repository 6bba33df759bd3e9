import { drawCard } from './cards.js';
import { byId, h } from './dom.js';

/**
 * Opens the dialog with `draw(finish)` in it; resolves to what `finish` was given, or to undefined when it was
 * closed. One at a time: a second one closes the first.
 */
function openDialog(draw) {
  const dialog = byId('dialog');
  if (dialog.open) dialog.close();
  return new Promise((resolve) => {
    let answer;
    const finish = (value) => {
      answer = value;
      dialog.close();
    };
    dialog.replaceChildren(...draw(finish));
    dialog.addEventListener(
      'close',
      () => {
        // The browser gives the focus back to where it was; that may have been redrawn meanwhile.
        if (document.activeElement === document.body) byId('line').focus();
        resolve(answer);
      },
      { once: true },
    );
    dialog.showModal();
    dialog.querySelector('[autofocus]')?.focus();
  });
}

const title = (text) => h('h2', { id: 'dialog-title' }, text);

function drawButtons(label, finish, style = 'primary') {
  return h(
    'div',
    { class: 'actions' },
    h('button', { type: 'submit', class: `action ${style}` }, label),
    h('button', { type: 'button', class: 'action plain', onclick: () => finish(undefined) }, 'Cancel'),
  );
}

/**
 * The form is sent only once nothing is wrong with it; until then it stays open and shows the errors at their fields.
 * `check(values)` resolves to those errors. If the check itself fails, the form is sent, and the bot's answer says what
 * is wrong.
 */
function createSubmitHandler(inputs, read, check, finish) {
  let isChecking = false;
  return async (event) => {
    event.preventDefault();
    if (isChecking) return;
    isChecking = true;
    const button = event.target.querySelector('[type=submit]');
    button.setAttribute('aria-busy', 'true');
    const errors = await check(read()).catch(() => ({}));
    isChecking = false;
    button.removeAttribute('aria-busy');
    const wrong = [...inputs].filter(([name, input]) => showError(input, errors[name]));
    if (wrong.length === 0) return finish(read());
    for (const [, input] of wrong) input.closest('details')?.setAttribute('open', '');
    wrong[0][1].focus();
  };
}

/** Shows or clears the error of a field, and returns whether there is one. */
function showError(input, text) {
  const id = `${input.id}-error`;
  byId(id)?.remove();
  input.removeAttribute('aria-invalid');
  input.removeAttribute('aria-errormessage');
  if (!text) return false;
  input.setAttribute('aria-invalid', 'true');
  input.setAttribute('aria-errormessage', id);
  input.after(h('p', { class: 'wrong', id, role: 'alert' }, text));
  return true;
}

/** Opens the form of a button, and resolves to what was typed, by field. */
export function askPrompt(prompt, action, check) {
  return openDialog((finish) => {
    const inputs = prompt.fields.map((field, i) => drawPromptField(field, i));
    const named = new Map(inputs.map(({ input }, i) => [prompt.fields[i].name, input]));
    const read = () => Object.fromEntries([...named].map(([name, input]) => [name, input.value]));
    const submit = createSubmitHandler(named, read, check, finish);
    const fields = inputs.map(({ element }) => element);
    return [
      title(prompt.title),
      ...(prompt.note ? [h('p', { class: 'hint' }, prompt.note)] : []),
      h('form', { onsubmit: submit }, fields, drawButtons(action.label.replace(/…$/, ''), finish, action.style)),
    ];
  });
}

function drawPromptField({ label, hint, optional, long, most, value }, i) {
  const id = `prompt-${i}`;
  const about = hint && h('p', { class: 'hint', id: `${id}-hint` }, hint);
  const tag = long ? 'textarea' : 'input';
  const tagAttributes = long ? { rows: 3 } : { type: 'text', spellcheck: 'false' };
  const input = h(tag, {
    id,
    ...tagAttributes,
    autofocus: i === 0,
    required: !optional,
    maxlength: most,
    autocomplete: 'off',
    'aria-describedby': about ? `${id}-hint` : undefined,
  });
  input.value = value ?? '';
  return {
    input,
    element: h(
      'div',
      { class: 'field' },
      h('label', { for: id }, label, optional && h('span', { class: 'free' }, 'optional')),
      input,
      about,
    ),
  };
}

/**
 * Opens the form of a command (CommandForm of src/core/chat/chat.ts). Resolves to `{ name: value }` without the empty
 * fields.
 */
export function askForm(form, about, complete, check) {
  return openDialog((finish) => {
    const inputs = new Map();
    const read = () =>
      Object.fromEntries([...inputs].map(([name, input]) => [name, input.value]).filter(([, value]) => value !== ''));
    const fields = form.fields.map((field, i) => drawField(field, i, inputs, read, form.command, complete));
    const first = form.fields.findIndex((field) => field.required && !field.value);
    inputs.get(form.fields[Math.max(first, 0)]?.name)?.setAttribute('autofocus', '');
    const folded = fields.filter((_, i) => form.fields[i].isFolded);
    const submit = createSubmitHandler(inputs, read, check, finish);
    return [
      title(form.title),
      h('p', { class: 'hint' }, form.title === form.command ? about : h('code', {}, form.command)),
      h(
        'form',
        { onsubmit: submit },
        fields.filter((_, i) => !form.fields[i].isFolded),
        folded.length > 0 && h('details', {}, h('summary', {}, `${folded.length} more options`), folded),
        drawButtons('Continue', finish),
      ),
    ];
  });
}

function drawField(field, i, inputs, read, command, complete) {
  const id = `field-${i}`;
  const shared = { id, name: field.name, required: field.required, 'aria-describedby': `${id}-hint` };
  const input = drawInput(field, shared);
  input.value = field.value ?? '';
  inputs.set(field.name, input);
  const list = field.completes && !field.choices && h('datalist', { id: `${id}-list` });
  if (list)
    offerValues(input, list, () =>
      complete({ command, option: field.name, typed: input.value, options: withoutOption(read(), field.name) }),
    );
  return h(
    'div',
    { class: 'field' },
    h('label', { for: id }, field.label, field.required && h('span', { class: 'needed' }, 'required')),
    input,
    list,
    h('p', { class: 'hint', id: `${id}-hint` }, field.summary),
  );
}

function drawInput({ choices, completes }, attributes) {
  if (choices) {
    const options = ['', ...choices].map((choice) => h('option', { value: choice }, choice || '–'));
    return h('select', attributes, options);
  }
  const list = completes ? `${attributes.id}-list` : undefined;
  return h('input', { ...attributes, type: 'text', autocomplete: 'off', spellcheck: 'false', list });
}

const withoutOption = (options, name) => Object.fromEntries(Object.entries(options).filter(([key]) => key !== name));

/** Keeps a datalist filled; a late answer to an old question is dropped. */
function offerValues(input, list, find) {
  let latestQuery = 0;
  const refresh = async () => {
    latestQuery += 1;
    const thisQuery = latestQuery;
    const choices = await find().catch(() => []);
    if (thisQuery === latestQuery)
      list.replaceChildren(...choices.map(({ label, value }) => h('option', { value, label })));
  };
  input.addEventListener('focus', refresh);
  input.addEventListener('input', refresh);
}

/** Shows what this person may do, and what waits for them. */
export function showHome(name, cards, press) {
  return openDialog((finish) => {
    const pressed = (action, button) => {
      finish(undefined);
      press(undefined, action, button);
    };
    const close = h(
      'button',
      { type: 'button', class: 'action plain', autofocus: true, onclick: () => finish(undefined) },
      'Close',
    );
    return [
      title(`For ${name}`),
      h(
        'div',
        { class: 'home-cards', tabindex: '0', role: 'group', 'aria-label': 'Cards' },
        cards.map((card) => drawCard(card, pressed)),
      ),
      h('div', { class: 'actions' }, close),
    ];
  });
}
