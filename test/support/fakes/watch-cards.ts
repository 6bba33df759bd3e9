import { SqlStore } from '../../../adapters/store/sql-store.ts';
import { ChatReceiver } from '../../../src/chat/receiver.ts';
import { newestPerMember } from '../../../src/core/alerts/members.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Danger } from '../../../src/core/plans/dangers.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { withLinesFolded } from '../../../src/core/text/folded.ts';
import { isSystemNews } from '../../../src/incidents/grouping/system-groups.ts';
import { Outbox } from '../../../src/messages/outbox.ts';
import { brokenRules, type CardSurroundings, type ShapeRule } from '../oracles/card-shape.ts';

/** Sees each card that a bot of this process posts or answers with, while its parts still say what they stand for. */

export interface MisshapenCard {
  /** An example is `alert node-lost`, `command node return` or `notice key-drift`. */
  readonly kind: string;
  readonly rule: ShapeRule;
  readonly text: string;
}

const commandsByRef = new Map<string, string>();
const kindsById = new Map<string, string>();
const dangersById = new Map<string, readonly Danger[]>();
const commandNames = new Set<string>();
const found = new Map<string, MisshapenCard>();

/** Returns what was found since the last call, with one example for each kind and rule. */
export function takeMisshapen(): MisshapenCard[] {
  const all = [...found.values()];
  found.clear();
  return all;
}

const withoutType = (command: string): string => command.replace(/^(?:ct|vm) /, '');

function commandIn(words: string): string | undefined {
  const [first = '', second = ''] = words.match(/[a-z][a-z-]*/g) ?? [];
  // Until somebody has typed a command, the first word has to tell them apart.
  if (commandNames.size === 0) return first === 'ct' || first === 'vm' ? second : first;
  const name = [`${first} ${second}`, first].find((one) => commandNames.has(one) || commandNames.has(`ct ${one}`));
  return name && withoutType(name);
}

function check(card: Card, kind: string, known: Pick<CardSurroundings, 'dangers' | 'isAnswer'>): void {
  for (const rule of brokenRules(card, { commandOf: (ref) => commandsByRef.get(ref), commandIn, ...known })) {
    const { title, lines = [], code = [], actions = [], table } = withLinesFolded(card);
    const rows = (table?.rows ?? []).map((row) => row.join(' | '));
    const buttons = actions.flatMap(({ label, isInDetails }) => (isInDetails ? [] : `[${label}]`)).join(' ');
    found.set(`${kind} ${rule}`, {
      kind,
      rule,
      text: [title, ...lines.map(cardTextAsString), ...rows, ...code, buttons].join('\n'),
    });
  }
}

const { createRequest, saveIncident, saveOffers } = SqlStore.prototype;

SqlStore.prototype.saveOffers = function (offers) {
  for (const { ref, command } of offers) commandsByRef.set(ref, withoutType(command));
  return saveOffers.call(this, offers);
};

SqlStore.prototype.saveIncident = function (incident) {
  // Such a card has a layout of its own, whichever kind is the worst on it.
  const members = newestPerMember(incident.news);
  const isOfSystems = members.length > 1 && members.some(isSystemNews);
  const isOfGuests = members.some(({ kind }) => kind === 'guest-down');
  kindsById.set(incident.id, isOfSystems && !isOfGuests ? 'alert of several systems' : `alert ${incident.kind}`);
  return saveIncident.call(this, incident);
};

SqlStore.prototype.createRequest = function (request) {
  const { id, command, plan } = request.record;
  kindsById.set(id, `command ${withoutType(command)}`);
  dangersById.set(id, plan.risks);
  return createRequest.call(this, request);
};

const { show } = Outbox.prototype;

Outbox.prototype.show = function (key, place, card, reply) {
  const [family = '', id = '', topic = ''] = key.split('/');
  // What an earlier release has stored is drawn whole, in the shape that it had.
  const isOfEarlierRelease = ['card', 'incident'].includes(family) && !kindsById.has(id);
  const isPlan = card.decision?.stage === 'waiting';
  const kind = family === 'notice' ? `notice ${topic}` : (kindsById.get(id) ?? family);
  if (!isOfEarlierRelease) check(card, kind, isPlan ? { dangers: dangersById.get(id) } : {});
  return show.call(this, key, place, card, reply);
};

const { command } = ChatReceiver.prototype;

ChatReceiver.prototype.command = function (ask) {
  if (commandNames.size === 0) for (const { name } of this.menu) commandNames.add(name);
  const kind = `command ${commandIn('text' in ask.input ? ask.input.text : ask.input.command) ?? 'that is unknown'}`;
  const reply: typeof ask.reply = (card, key) => {
    // Every command that this set-up cannot do gets the same card.
    let ownKind = card.title.includes(' NOT POSSIBLE here') ? 'refusal by the set-up' : kind;
    // So does a line that asks for what no command does, whichever command it begins with.
    if (card.title === 'Bascule cannot do that') ownKind = 'command that is unknown';
    // A card with a key comes from the outbox.
    if (key === undefined) check(card, ownKind, { isAnswer: true });
    return ask.reply(card, key);
  };
  return command.call(this, { ...ask, reply });
};
