import { announce, byId, h } from './dom.js';
import { quote, suggest } from './suggest.js';

const HISTORY_LENGTH = 100;

/**
 * The input line with its completions and history. `complete(query)` asks the server for values,
 * `send(text)` sends a line. Tab takes the first completion, arrows choose, Escape closes the list.
 */
export function createLine({ menu, complete, send }) {
  const input = byId('line');
  const list = byId('choices');
  let completions;
  let chosen = -1;
  let latestQuery = 0;
  let timer;
  const sentLines = [];
  let stepsBack = 0;

  const close = () => {
    latestQuery += 1;
    clearTimeout(timer);
    completions = undefined;
    chosen = -1;
    list.hidden = true;
    list.replaceChildren();
    input.setAttribute('aria-expanded', 'false');
    input.removeAttribute('aria-activedescendant');
  };
  const choose = (index) => {
    chosen = index;
    for (const [i, item] of [...list.children].entries()) item.setAttribute('aria-selected', String(i === index));
    if (index < 0) input.removeAttribute('aria-activedescendant');
    else input.setAttribute('aria-activedescendant', `choice-${index}`);
    list.children[index]?.scrollIntoView({ block: 'nearest' });
  };
  const open = (from, choices) => {
    if (choices.length === 0) return close();
    completions = { from, choices };
    list.replaceChildren(...choices.map((choice, i) => drawChoice(choice, i, () => acceptChoice(i))));
    list.hidden = false;
    list.scrollTop = 0;
    input.setAttribute('aria-expanded', 'true');
    choose(-1);
  };
  const setText = (text) => {
    input.value = text;
    input.focus();
    input.setSelectionRange(text.length, text.length);
  };
  const acceptChoice = (index) => {
    const { from, choices } = completions;
    setText(input.value.slice(0, from) + choices[index].value);
    updateCompletions();
  };

  const updateCompletions = () => {
    if (input.value === '' || input.selectionStart !== input.value.length) return close();
    const found = suggest(menu(), input.value);
    if (!found) return close();
    if (found.kind === 'choices') {
      latestQuery += 1;
      return open(found.from, found.choices);
    }
    latestQuery += 1;
    const thisQuery = latestQuery;
    clearTimeout(timer);
    timer = setTimeout(async () => {
      const { kind: _, from, ...query } = found;
      const choices = await complete(query).catch(() => []);
      if (thisQuery !== latestQuery) return;
      open(
        from,
        choices.map(({ label, value }) => ({ label, value: `${quote(value)} ` })),
      );
      if (choices.length > 0) announce(choices.length === 1 ? '1 value' : `${choices.length} values`);
    }, 60);
  };

  const moveInHistory = (step) => {
    const to = Math.min(Math.max(stepsBack + step, 0), sentLines.length);
    if (to === stepsBack) return;
    stepsBack = to;
    setText(stepsBack === 0 ? '' : sentLines[sentLines.length - stepsBack]);
    close();
  };

  const moveInChoices = (step) => {
    const count = completions.choices.length;
    if (chosen >= 0) choose((chosen + step + count) % count);
    else if (step > 0) choose(0);
    else choose(count - 1);
  };

  input.addEventListener('input', () => {
    stepsBack = 0;
    updateCompletions();
  });
  input.addEventListener('blur', () => setTimeout(() => document.activeElement !== input && close(), 100));
  /** Each handler returns whether it used the key. If it did not, the browser does what it always does. */
  const keys = {
    ArrowDown() {
      if (completions) moveInChoices(1);
      else moveInHistory(-1);
      return true;
    },
    ArrowUp() {
      if (completions) moveInChoices(-1);
      else moveInHistory(1);
      return true;
    },
    Escape() {
      if (!completions) return false;
      close();
      return true;
    },
    Tab(event) {
      if (!completions || event.shiftKey) return false;
      acceptChoice(Math.max(chosen, 0));
      return true;
    },
    Enter() {
      if (chosen < 0) return false;
      acceptChoice(chosen);
      return true;
    },
  };
  input.addEventListener('keydown', (event) => {
    if (event.isComposing || event.altKey || event.ctrlKey || event.metaKey) return;
    if (keys[event.key]?.(event)) event.preventDefault();
  });

  byId('composer').addEventListener('submit', (event) => {
    event.preventDefault();
    const text = input.value.trim();
    if (text === '') return;
    if (sentLines.at(-1) !== text) sentLines.push(text);
    if (sentLines.length > HISTORY_LENGTH) sentLines.shift();
    stepsBack = 0;
    input.value = '';
    close();
    send(text);
  });

  return {
    /** Puts a line there for the person to look at and send. */
    fill(text) {
      setText(text);
      close();
    },
    focus: () => input.focus(),
  };
}

function drawChoice({ label, about, required }, i, acceptChoice) {
  return h(
    'div',
    {
      id: `choice-${i}`,
      role: 'option',
      'aria-selected': 'false',
      onmousedown: (event) => event.preventDefault(),
      onclick: acceptChoice,
    },
    h('code', {}, label),
    about && h('span', { class: 'about' }, about),
    required && h('span', { class: 'needed' }, 'required'),
  );
}
