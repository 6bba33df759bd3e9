import { announce, h } from './dom.js';
import { drawText } from './text.js';

/** Colour alone is not enough, so each tone has a sign to see and a word for screen readers. */
const TONES = {
  plain: { sign: '', word: '' },
  good: { sign: '✓', word: 'Good: ' },
  warning: { sign: '!', word: 'Warning: ' },
  bad: { sign: '✕', word: 'Problem: ' },
  busy: { sign: '', word: 'In progress: ' },
};

/** A red plan has not failed. */
const DANGEROUS_PLAN = { sign: '!', word: 'Danger: ' };
const DANGER_MARK = '⚠️';

/** Draws a card (WebCardView of render.ts). `press(action, button)` is called for its buttons. */
export function drawCard(card, press) {
  const tone = card.isPlan && card.tone === 'bad' ? DANGEROUS_PLAN : (TONES[card.tone] ?? TONES.plain);
  return h(
    'article',
    { class: 'card', 'data-tone': card.tone, tabindex: '-1', 'aria-live': card.tone === 'busy' ? 'off' : undefined },
    h(
      'h3',
      {},
      card.tone === 'plain' ? undefined : h('span', { class: 'sign', 'aria-hidden': 'true' }, tone.sign),
      h('span', { class: 'unseen' }, tone.word),
      h('span', {}, card.title),
    ),
    card.lines.length > 0 && drawLines(card.lines),
    card.facts.length > 0 && drawFacts(card.facts),
    card.progress && drawProgress(card.progress),
    card.table && drawTable(card.table, card.title),
    card.code.map(drawCode),
    card.picture && drawPicture(card.picture),
    card.files?.length > 0 && h('p', { class: 'files' }, card.files.map(drawFile)),
    card.cuts.length > 0 && h('p', { class: 'cuts' }, card.cuts.join(' · ')),
    card.actions.length > 0 && drawActions(card.actions, press),
    card.details.length > 0 && h('div', { class: 'details' }, drawLines(card.details)),
    card.footer && h('p', { class: 'footer' }, card.footer),
    card.tip && h('p', { class: 'footer' }, drawText(card.tip)),
  );
}

/** The link opens the picture in a tab of its own, where a phone can zoom into it. */
function drawPicture({ address, alt }) {
  return h(
    'a',
    { class: 'picture', href: address, target: '_blank', rel: 'noopener' },
    h('img', { src: address, alt }),
  );
}

/** A file is only saved, never opened here, where it would run as a part of this page. */
function drawFile({ name, type, text }) {
  const link = h('a', { href: '#', download: name }, `Save ${name}`);
  link.addEventListener('click', () => {
    link.href = URL.createObjectURL(new Blob([text], { type }));
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  });
  return link;
}

function drawLines(lines) {
  const items = lines.map((line) => h('li', {}, drawText(line)));
  for (const item of items) item.classList.toggle('hurts', item.textContent.startsWith(DANGER_MARK));
  return h('ul', { class: 'lines' }, items);
}

function drawFacts(facts) {
  const rows = facts.map(({ label, value }) => h('div', {}, h('dt', {}, label), h('dd', {}, drawText(value))));
  return h('dl', { class: 'facts' }, rows);
}

function drawProgress({ done, total, says }) {
  return h(
    'div',
    { class: 'progress' },
    h('progress', { max: total, value: done, 'aria-label': says }),
    h('p', {}, h('span', {}, says), h('span', { class: 'count' }, `${done} of ${total}`)),
  );
}

const NUMBER = /^[\d.,]+\s?(%|[KMGT]i?B|ms|s|m|h|d)?$/;

/** On a phone, each row of a table with many columns is two lines: `rest` takes the place of all but the first two cells. */
function drawTable({ columns, rows, rest }, title) {
  // A column of numbers reads better flush right.
  const numeric = columns.map((_, i) => rows.length > 0 && rows.every((row) => row[i] === '' || NUMBER.test(row[i])));
  const alignmentClass = (i) => (numeric[i] ? 'number' : undefined);
  return h(
    'div',
    { class: rest ? 'table folds' : 'table', role: 'region', 'aria-label': `Table of ${title}`, tabindex: '0' },
    h(
      'table',
      {},
      h(
        'thead',
        {},
        h(
          'tr',
          {},
          columns.map((column, i) => h('th', { scope: 'col', class: alignmentClass(i) }, column)),
        ),
      ),
      h(
        'tbody',
        {},
        rows.flatMap((row, n) => [
          h(
            'tr',
            { class: rest?.[n] ? 'first' : undefined },
            row.map((cell, i) => h('td', { class: alignmentClass(i) }, cell)),
          ),
          rest?.[n] && h('tr', { class: 'rest' }, h('td', { colspan: '2' }, rest[n])),
        ]),
      ),
    ),
  );
}

function drawCode(block) {
  const copy = h('button', { type: 'button', class: 'copy', 'aria-label': 'Copy this block' }, 'Copy');
  copy.addEventListener('click', async () => {
    try {
      await navigator.clipboard.writeText(block);
      copy.textContent = 'Copied';
      announce('Copied');
    } catch {
      copy.textContent = 'Not allowed';
      announce('Not copied: the browser does not allow it');
    }
    setTimeout(() => {
      copy.textContent = 'Copy';
    }, 1_500);
  });
  return h('div', { class: 'code' }, h('pre', { tabindex: '0' }, h('code', {}, block)), copy);
}

function drawActions(actions, press) {
  const buttons = actions.map((action) => {
    const button = h(
      'button',
      { type: 'button', class: `action ${action.style}`, 'data-ref': action.ref },
      action.label,
    );
    button.addEventListener('click', () => press(action, button));
    return button;
  });
  return h('div', { class: 'actions' }, buttons);
}
