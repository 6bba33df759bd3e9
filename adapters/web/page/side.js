import { byId, h } from './dom.js';
import { initials } from './stream.js';

/** Radio buttons to choose who you are; `choose(id)` is called for clicks, arrows and Alt+1…9. */
export function createPeople(people, choose) {
  const group = byId('people');
  const inputs = people.map(({ id, name, about }, i) => {
    const input = h('input', { type: 'radio', name: 'person', value: id, id: `person-${i}`, class: 'unseen' });
    input.addEventListener('change', () => choose(id));
    group.append(
      input,
      h(
        'label',
        { for: `person-${i}` },
        h('span', { class: `face p${i % 6}`, 'aria-hidden': 'true' }, initials(name)),
        h('span', { class: 'name' }, name, h('small', {}, about)),
        i < 9 && h('kbd', { 'aria-hidden': 'true' }, `Alt ${i + 1}`),
      ),
    );
    return input;
  });
  // The key is recognised by its position, because on a Mac, Alt and 1 types another character.
  document.addEventListener('keydown', (event) => {
    const digit = /^(?:Digit|Numpad)([1-9])$/.exec(event.code)?.[1];
    // An open form belongs to the person who opened it.
    if (byId('dialog').open) return;
    if (!event.altKey || event.ctrlKey || event.metaKey || !digit || !people[digit - 1]) return;
    event.preventDefault();
    choose(people[digit - 1].id);
  });
  return {
    show(id) {
      for (const input of inputs) input.checked = input.value === id;
      inputs.find((input) => input.checked)?.nextElementSibling.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    },
  };
}

export function createChannels(channels, choose) {
  const items = new Map();
  for (const channel of channels) {
    const button = h(
      'button',
      { type: 'button', onclick: () => choose(channel.id) },
      h('span', {}, `# ${channel.name}`),
    );
    const count = h('span', { class: 'count' });
    button.append(count);
    byId('channels').append(h('li', {}, button));
    items.set(channel.id, { channel, button, count, unread: 0 });
  }
  const showUnreadCount = ({ count, unread }) => {
    count.textContent = unread > 0 ? String(unread) : '';
    count.setAttribute('aria-label', unread > 0 ? `${unread} new` : '');
  };
  return {
    show(id) {
      for (const [key, item] of items) {
        if (key === id) item.button.setAttribute('aria-current', 'true');
        else item.button.removeAttribute('aria-current');
      }
      const item = items.get(id);
      item.unread = 0;
      showUnreadCount(item);
      byId('channel-name').textContent = `# ${item.channel.name}`;
      byId('channel-about').textContent = item.channel.about;
    },
    unread(id) {
      const item = items.get(id);
      if (!item) return;
      item.unread += 1;
      showUnreadCount(item);
    },
  };
}

/** The switches break things in the demo. Each shows what the server says, not what was clicked. */
export function createSwitches(flip) {
  const rows = new Map();
  return {
    show(panel) {
      byId('plugs-block').hidden = !panel;
      if (!panel) return;
      byId('plugs-title').textContent = panel.title;
      const ids = new Set(panel.switches.map(({ id }) => id));
      for (const [id, row] of rows) {
        if (ids.has(id)) continue;
        row.item.remove();
        rows.delete(id);
      }
      for (const entry of panel.switches) {
        const row = rows.get(entry.id) ?? drawSwitch(entry, rows, flip);
        row.button.setAttribute('aria-checked', String(entry.on));
        row.label.textContent = entry.label;
        row.hint.textContent = entry.hint;
      }
    },
  };
}

function drawSwitch({ id, group }, rows, flip) {
  const label = h('b', {});
  const hint = h('small', {});
  const button = h('button', { type: 'button', role: 'switch', 'data-switch': id });
  button.append(h('span', { class: 'plug-text' }, label, hint), h('span', { class: 'rocker', 'aria-hidden': 'true' }));
  button.addEventListener('click', () => flip(id, button.getAttribute('aria-checked') !== 'true', button));
  const item = h('li', {}, button);
  listOf(group).append(item);
  const row = { item, button, label, hint };
  rows.set(id, row);
  return row;
}

/** Returns the list of that group, which is created with its heading when its first switch comes. */
function listOf(group = '') {
  const section = [...byId('plugs').children].find((entry) => entry.dataset.group === group);
  if (section) return section.querySelector('ul');
  const list = h('ul', { 'aria-label': group || undefined });
  byId('plugs').append(h('section', { 'data-group': group }, group && h('h3', { 'aria-hidden': 'true' }, group), list));
  return list;
}

function stepState(isDone, isNext) {
  if (isDone) return 'done';
  return isNext ? 'next' : 'later';
}

/** A click on the step switches the person. Whoever types or presses by hand has to be told. */
function aboutStep(steps, index, people) {
  const { about, person } = steps[index];
  const before = steps.slice(0, index).findLast((step) => step.person)?.person ?? people[0]?.id;
  const name = people.find(({ id }) => id === person)?.name;
  return name && person !== before ? `Switch to ${name}, or click here. ${about}` : about;
}

/** Draws the steps for a newcomer. The server reads from the cluster which are done; `start(step)` acts on one. */
export function createGuide(start, people) {
  let drawnTitles = '';
  let items = [];
  const draw = ({ steps, afterwards, sites = [] }) => {
    const parts = [];
    items = steps.map((step, index) => {
      if (step.part || parts.length === 0) parts.push(h('ol', { 'aria-label': step.part, start: index + 1 }));
      const about = h('small', {}, aboutStep(steps, index, people));
      const button = h(
        'button',
        { type: 'button', onclick: () => start(step) },
        h('b', {}, step.title),
        about,
        step.send && h('code', {}, step.send),
      );
      const item = h('li', {}, button);
      parts.at(-1).append(item);
      return { item, button };
    });
    const heading = (list) => list.ariaLabel && h('h3', { 'aria-hidden': 'true' }, list.ariaLabel);
    const children = parts.flatMap((list) => [heading(list), list]).filter(Boolean);
    if (afterwards)
      children.push(h('p', { class: 'afterwards' }, 'For your own cluster, type: ', h('code', {}, afterwards)));
    const siteLines = sites.map(({ about, command }) => h('p', {}, `${about}: `, h('code', {}, command)));
    if (sites.length > 0)
      children.push(h('div', { class: 'sites' }, 'For another site, restart the demo.', ...siteLines));
    byId('guide').replaceChildren(...children);
  };
  return {
    show(guide) {
      byId('guide-block').hidden = !guide;
      if (!guide) return;
      const titles = JSON.stringify(guide.steps.map(({ title }) => title));
      if (titles !== drawnTitles) draw(guide);
      drawnTitles = titles;
      // Whoever is in the middle of a part goes on there.
      const begun = guide.steps.findLastIndex(
        ({ part, done, skipped }, index) => !done && !skipped && !part && guide.steps[index - 1]?.done,
      );
      const next = begun < 0 ? guide.steps.findIndex(({ done, skipped }) => !done && !skipped) : begun;
      for (const [index, { title, done }] of guide.steps.entries()) {
        const { item, button } = items[index];
        item.dataset.state = stepState(done, index === next);
        button.setAttribute('aria-label', `${title}${done ? ', done' : ''}. ${aboutStep(guide.steps, index, people)}`);
        if (index === next) button.setAttribute('aria-current', 'step');
        else button.removeAttribute('aria-current');
      }
    },
  };
}
