import { announce, byId, showProblem } from './dom.js';
import { askForm, askPrompt, showHome } from './forms.js';
import { createLine } from './line.js';
import { createChannels, createGuide, createPeople, createSwitches } from './side.js';
import { createStream } from './stream.js';
import { bare } from './suggest.js';
import { deliver, fetchSession, listen, post } from './wire.js';

let session = await waitForSession();
/** Each tab acts as a person of its own. */
let person = remembered('person', session.people);
let channel = remembered('channel', session.channels);
let stopListening = () => undefined;
let epoch;

const stream = createStream({ people: session.people, person: () => person, channel: () => channel, press });
const people = createPeople(session.people, switchPerson);
const channels = createChannels(session.channels, switchChannel);
const switches = createSwitches(flip);
const guide = createGuide(startStep, session.people);
const line = createLine({ menu: () => session.menu, complete, send });

async function waitForSession() {
  for (;;) {
    try {
      return await fetchSession();
    } catch (problem) {
      showProblem(problem.what ? problem : { what: 'No answer from the bot', why: 'it may still be starting' });
      await new Promise((resolve) => setTimeout(resolve, 1_000));
    }
  }
}

function remembered(kind, list) {
  const savedId = sessionStorage.getItem(`bascule-${kind}`);
  return (list.find(({ id }) => id === savedId) ?? list[0])?.id;
}

const nameOf = (id) => session.people.find((candidate) => candidate.id === id)?.name ?? id;

function switchPerson(id) {
  const changed = id !== person;
  person = id;
  sessionStorage.setItem('bascule-person', id);
  people.show(id);
  stream.reset();
  if (changed) announce(`You are now ${nameOf(id)}`);
  stopListening();
  stopListening = listen(
    id,
    {
      reset: (start) => {
        stream.reset();
        if (epoch !== undefined && epoch !== start.epoch) refresh();
        epoch = start.epoch;
      },
      message: (message) => {
        if (stream.show(message)) channels.unread(message.channel);
        countUnseenCard(message);
      },
      ready: () => stream.ready(),
      panel: (panel) => switches.show(panel),
      guide: (steps) => guide.show(steps),
    },
    showConnectionState,
  );
}

/** The bot has started anew: its menu and panel may be others now. */
async function refresh() {
  try {
    session = await fetchSession();
    switches.show(session.panel);
    guide.show(session.guide);
  } catch (problem) {
    showProblem(problem);
  }
}

function showConnectionState(state) {
  byId('link').dataset.state = state;
  byId('link').querySelector('b').textContent = state === 'open' ? 'live' : 'reconnecting';
}

function switchChannel(id) {
  channel = id;
  sessionStorage.setItem('bascule-channel', id);
  channels.show(id);
  stream.showChannel();
}

async function complete(query) {
  return (await post('/api/complete', { person, channel, ...query })).choices;
}

/** Resolves to what is wrong with a filled form, by field. */
async function findFormErrors(filled) {
  return (await post('/api/check', { person, channel, filled })).errors;
}

/** A line that lacks something opens its form; everything else is sent as it is. */
async function send(text) {
  const [sender, targetChannel] = [person, channel];
  try {
    const { form } = await post('/api/form', { person: sender, channel: targetChannel, text: bare(text) });
    const about = session.menu.find(({ name }) => name === form?.command)?.summary;
    const check = (options) => findFormErrors({ command: form.command, options });
    const options = form && (await askForm(form, about, complete, check));
    if (form && !options) return line.fill(text);
    const input = form ? { command: form.command, options } : { text: bare(text) };
    await deliver('/api/say', { person: sender, channel: targetChannel, input });
  } catch (problem) {
    showProblem(problem);
    line.fill(text);
  }
}

async function press(message, action, button) {
  const [sender, targetChannel] = [person, message?.channel ?? channel];
  button.setAttribute('aria-disabled', 'true');
  if (button.dataset.busy) return;
  button.dataset.busy = 'yes';
  try {
    const { prompt } = await post('/api/prompt', { person: sender, channel: targetChannel, ref: action.ref });
    const check = (typed) => findFormErrors({ ref: action.ref, answers: typed });
    const answers = prompt ? await askPrompt(prompt, action, check) : undefined;
    if (prompt && !answers) return;
    const click = { person: sender, channel: targetChannel, message: message?.id, ref: action.ref, answers };
    await deliver('/api/press', click);
  } catch (problem) {
    showProblem(problem);
  } finally {
    delete button.dataset.busy;
    button.removeAttribute('aria-disabled');
  }
}

async function flip(id, on, button) {
  button.setAttribute('aria-busy', 'true');
  try {
    await deliver('/api/flip', { switch: id, on });
  } catch (problem) {
    showProblem(problem);
  } finally {
    button.removeAttribute('aria-busy');
  }
}

/** The request may be only a moment old, so the bot is asked now. It is null if the step has none. */
async function currentRequestOf({ title }) {
  await refresh();
  return session.guide.steps.find((step) => step.title === title)?.request ?? null;
}

async function startStep(step) {
  if (step.person && step.person !== person) switchPerson(step.person);
  togglePanel(false);
  if (step.flip)
    return flip(step.flip.id, step.flip.on, byId('plugs').querySelector(`[data-switch="${step.flip.id}"]`));
  if (step.send) return send(step.send);
  const request = step.request === undefined ? undefined : await currentRequestOf(step);
  // The ref of a request's button begins with the id of that request.
  const isOwn = (button) => request === undefined || button.dataset.ref.startsWith(`${request}.`);
  const buttons = [...byId('messages').querySelectorAll('.message:not([hidden]) .action')].filter(isOwn);
  const wanted = step.press && buttons.findLast((button) => button.textContent.startsWith(step.press));
  if (wanted) return wanted.click();
  if (step.press)
    showProblem({ what: `There is no button “${step.press}” yet`, why: 'the step before may still be running' });
  line.focus();
}

/** On a phone the panel lies over the chat, so its button says what came meanwhile. */
const unseenCardIds = new Set();
function countUnseenCard({ id, card }) {
  if (!card || !document.body.classList.contains('panel-open')) return;
  unseenCardIds.add(id);
  byId('panel-close').textContent = `Back to the chat: ${unseenCardIds.size} new`;
}

function togglePanel(open) {
  unseenCardIds.clear();
  byId('panel-close').textContent = 'Back to the chat';
  document.body.classList.toggle('panel-open', open);
  byId('panel-toggle').setAttribute('aria-expanded', String(open));
  if (open) byId('panel-close').focus();
}

byId('panel-toggle').addEventListener('click', () => togglePanel(!document.body.classList.contains('panel-open')));
byId('panel-close').addEventListener('click', () => {
  togglePanel(false);
  byId('panel-toggle').focus();
});
byId('home').addEventListener('click', async () => {
  try {
    const { cards } = await post('/api/home', { person });
    await showHome(nameOf(person), cards, press);
  } catch (problem) {
    showProblem(problem);
  }
});
/** A link in a card leads to another message of this page, perhaps in another channel. */
document.addEventListener('click', (event) => {
  const id = event.target.closest?.('.card a[href^="#"]')?.getAttribute('href').slice(1);
  if (id === undefined) return;
  event.preventDefault();
  const targetChannel = stream.channelOf(id);
  if (targetChannel === undefined)
    return showProblem({ what: 'The message is gone', why: 'the page keeps only the newest' });
  if (byId('dialog').open) byId('dialog').close();
  if (targetChannel !== channel) switchChannel(targetChannel);
  stream.scrollTo(id);
});
document.addEventListener('keydown', (event) => {
  const typing =
    /^(?:INPUT|SELECT|TEXTAREA)$/.test(document.activeElement?.tagName) && document.activeElement.type !== 'radio';
  if (event.key === '/' && !typing && !byId('dialog').open) {
    event.preventDefault();
    line.focus();
  }
  if (event.key !== 'Escape' || byId('dialog').open || event.defaultPrevented) return;
  if (document.body.classList.contains('panel-open')) togglePanel(false);
  line.focus();
});

byId('app').hidden = false;
byId('toast').hidden = true;
switches.show(session.panel);
guide.show(session.guide);
channels.show(channel);
switchPerson(person);
line.focus();
