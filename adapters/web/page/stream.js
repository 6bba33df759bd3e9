import { drawCard } from './cards.js';
import { byId, h } from './dom.js';

const MAX_MESSAGES = 1_000;
const clock = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
const calendar = new Intl.DateTimeFormat(undefined, { dateStyle: 'full', timeStyle: 'medium' });

/**
 * The list of messages. `context` tells who and where we are: `people`, `person()`, `channel()`, and
 * `press(message, action, button)` for buttons. Later versions of a message replace earlier ones in place.
 */
export function createStream(context) {
  const list = byId('messages');
  const scroller = byId('stream');
  const newest = byId('newest');
  const shown = new Map();
  let catchingUp = true;
  let notResentIds = new Set();
  // The list can take the focus, so that the arrow keys scroll it in every browser.
  scroller.tabIndex = 0;

  const atBottom = () => scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 80;
  const toBottom = () => {
    scroller.scrollTop = scroller.scrollHeight;
    newest.hidden = true;
  };
  let followed = { top: -1, element: undefined };
  /** A message that is higher than the screen is read from its title on. */
  const follow = (element) => {
    toBottom();
    const above = scroller.getBoundingClientRect().top - element.getBoundingClientRect().top;
    if (above > 0 && element === newestOf(list)) scroller.scrollTop -= above;
    followed = { top: scroller.scrollTop, element };
  };
  // A picture has no height until it is there.
  const followAfterLoad = () => {
    if (followed.element?.isConnected && scroller.scrollTop === followed.top) follow(followed.element);
  };
  list.addEventListener('load', followAfterLoad, true);
  /** A message is ours if this person typed it, or if only they can see it. */
  const isOurs = ({ from, only }) => only !== undefined || (from !== undefined && from === context.person());
  newest.addEventListener('click', toBottom);
  scroller.addEventListener('scroll', () => {
    if (atBottom()) newest.hidden = true;
  });

  const insertEntry = (entry) => {
    const parent = entry.message.thread === undefined ? undefined : shown.get(entry.message.thread);
    const parentList = parent ? parent.thread.list : list;
    const after = [...parentList.children].findLast((other) => Number(other.dataset.order) < entry.message.order);
    if (after) after.after(entry.element);
    else parentList.prepend(entry.element);
    if (!parent) return;
    countThread(parent.thread);
    // The logs of steps that went well would outweigh the result, so only news of trouble opens a thread.
    const isTrouble = [entry, parent].some(({ message }) => ['warning', 'bad'].includes(message.card?.tone));
    if (!catchingUp && isTrouble) parent.thread.details.open = true;
  };

  const draw = (message, thread) => {
    const element = drawMessage(message, context);
    element.append(thread.details);
    element.dataset.order = message.order;
    element.hidden = message.channel !== context.channel();
    return element;
  };

  const drop = (id) => {
    const { element, message } = shown.get(id) ?? {};
    element?.remove();
    shown.delete(id);
    const parent = shown.get(message?.thread);
    if (parent) countThread(parent.thread);
  };

  return {
    /**
     * The server will send everything again, perhaps for another person. What only the last person could see is removed
     * at once. The rest stays until {@link ready}, so that nothing flickers and the focus keeps its place.
     */
    reset() {
      catchingUp = true;
      scroller.setAttribute('aria-live', 'off');
      notResentIds = new Set(shown.keys());
      for (const [id, { message }] of shown) if (message.only !== undefined) drop(id);
    },
    ready() {
      for (const id of notResentIds) drop(id);
      notResentIds = new Set();
      catchingUp = false;
      scroller.setAttribute('aria-live', 'polite');
      this.showChannel();
    },
    /** Shows a new message or a new version of one. Returns whether it is new and in another channel. */
    show(message) {
      const shouldFollow = atBottom() || (isOurs(message) && !shown.has(message.id));
      notResentIds.delete(message.id);
      const old = shown.get(message.id);
      if (old && old.message.version >= message.version) return false;
      if (message.isRemoved) {
        drop(message.id);
        return false;
      }
      const thread = old?.thread ?? drawThread();
      const entry = { message, thread, element: draw(message, thread) };
      shown.set(message.id, entry);
      if (old) replace(old.element, entry.element);
      else {
        insertEntry(entry);
        // Changes arrive oldest first, so an edited message may come after the replies in its thread.
        for (const other of shown.values()) if (other.message.thread === message.id) insertEntry(other);
      }
      for (const oldest of shown.keys()) {
        if (shown.size <= MAX_MESSAGES) break;
        drop(oldest);
      }
      this.updateEmptyNote();
      if (message.channel === context.channel()) {
        if (catchingUp) return false;
        if (shouldFollow) follow(entry.element);
        else if (!old) newest.hidden = false;
      }
      return !old && !catchingUp && message.channel !== context.channel();
    },
    /** Shows the messages of the current channel, after a change of channel or once the page has caught up. */
    showChannel() {
      for (const { message, element } of shown.values()) element.hidden = message.channel !== context.channel();
      this.updateEmptyNote();
      const last = newestOf(list);
      if (last) follow(last);
    },
    channelOf: (id) => shown.get(id)?.message.channel,
    /** Scrolls to one message, and opens its thread if that is folded. */
    scrollTo(id) {
      const { element, message } = shown.get(id);
      const parent = shown.get(message.thread);
      if (parent) parent.thread.details.open = true;
      // scrollIntoView moves the whole page on a phone as well.
      const [{ top }, view] = [element.getBoundingClientRect(), scroller.getBoundingClientRect()];
      scroller.scrollTop += top - view.top - 12;
      element.querySelector('.card')?.focus({ preventScroll: true });
    },
    updateEmptyNote() {
      byId('empty').hidden = [...shown.values()].some(({ message }) => message.channel === context.channel());
    },
  };
}

const newestOf = (list) => [...list.children].findLast((child) => !child.hidden);

/** Swaps a message and keeps the keyboard where it was: on the same button, or on the card that lost it. */
function replace(old, replacement) {
  const focused = old.contains(document.activeElement) ? document.activeElement : undefined;
  const ref = focused?.dataset.ref;
  old.replaceWith(replacement);
  if (!focused || replacement.contains(focused)) return focused?.focus();
  const same = ref && [...replacement.querySelectorAll('button')].find((button) => button.dataset.ref === ref);
  (same || replacement.querySelector('.card'))?.focus({ preventScroll: true });
}

/** A thread is a list that can be folded, and is hidden while it is empty. */
function drawThread() {
  const summary = h('summary', {});
  const list = h('ol', { 'aria-label': 'Thread' });
  return { summary, list, details: h('details', { class: 'thread', hidden: true }, summary, list) };
}

function countThread({ details, summary, list }) {
  const count = list.children.length;
  details.hidden = count === 0;
  summary.textContent = count === 1 ? '1 message in the thread' : `${count} messages in the thread`;
}

function drawMessage(message, context) {
  const index = context.people.findIndex(({ id }) => id === message.from);
  const name = message.from === undefined ? 'Bascule' : (context.people[index]?.name ?? message.from);
  const mine = message.from !== undefined && message.from === context.person();
  return h(
    'li',
    { class: 'message', 'data-kind': message.card ? 'card' : 'said', 'data-id': message.id, 'data-mine': mine },
    message.from === undefined
      ? h('img', { class: 'face', src: '/icon.svg', alt: '', width: 28, height: 28 })
      : h('span', { class: `face p${index % 6}`, 'aria-hidden': 'true' }, initials(name)),
    h(
      'div',
      { class: 'body' },
      h(
        'p',
        { class: 'head' },
        h('b', {}, name),
        h(
          'time',
          { datetime: new Date(message.at).toISOString(), title: calendar.format(message.at) },
          clock.format(message.at),
        ),
        message.only !== undefined && h('span', { class: 'only' }, 'Only you see this'),
      ),
      message.text !== undefined && drawTypedLine(message),
      message.card && drawCard(message.card, (action, button) => context.press(message, action, button)),
    ),
  );
}

function drawTypedLine({ text, pending }) {
  const dots = pending && h('span', { class: 'dots', role: 'img', 'aria-label': 'Waiting for the answer' });
  return h('p', { class: 'said' }, h('code', {}, text), dots);
}

export function initials(name) {
  const words = name.trim().split(/\s+/);
  return (words.length > 1 ? words[0][0] + words.at(-1)[0] : name.slice(0, 2)).toUpperCase();
}
