import { commands } from '../../../../handlers/index.ts';
import type { Card, CardText } from '../../../../src/core/chat/card.ts';
import type { SoleCopyClaim } from '../../../../src/core/chat/claims.ts';
import { cardTextAsString, cardTextParts, isCommandPart } from '../../../../src/core/text/card-text.ts';
import { markCommands } from '../../../../src/messages/stored-commands.ts';
import { claimsOn, type Message } from '../channel.ts';
import type { Button } from '../chat-user.ts';
import type { DataWorld } from './world.ts';

/** Reads the channel as a person does, and lists all that its cards offer to do. */

export type Offer = {
  /** It names the offer in a story: `button ct recover 101`, `type node return`, `paste on pve1`. */
  readonly name: string;
  /** How likely a person takes it, compared with the others. */
  readonly weight: number;
  readonly deletes: boolean;
  readonly message?: Message;
} & (
  | { readonly button: Button }
  | { readonly line: string }
  | { readonly node: string; readonly block: string; readonly claims: readonly SoleCopyClaim[] }
);

const WEIGHTS = { green: 12, button: 3, line: 2, block: 3, read: 1 };
/** People look at open alerts and the newest messages first. */
const NEWEST = { messages: 2, factor: 4 };
const ROOT = /^(\{root\}|\/pve )/;
const SHELL_LINE = /\b(pct|qm|qmrestore|pvesh|pvesm|ha-manager|mv) /;

const findCommand = (name: string) => commands.find((command) => command.name === name);
const commandIn = (line: string) => {
  const [noun = '', verb] = line.split(' ');
  return findCommand(`${noun} ${verb}`) ?? findCommand(noun) ?? findCommand(`ct ${noun}`);
};

/** Most answers and all that concerns alerts, access or single files change no disk, and would use up a story's few steps. */
function isOfInterest(line: string): boolean {
  const { name = '', risk = 'read' } = commandIn(line) ?? {};
  return risk === 'read' ? /^(storage space|disk list)$/.test(name) : !/^(alert|ssh|2fa|file)\b/.test(name);
}

export async function readOffers(world: DataWorld): Promise<Offer[]> {
  const ofMessages: Offer[][] = [];
  for (const message of world.channel.messages.toSorted((a, b) => b.writtenAt - a.writtenAt || order(world, a, b))) {
    const card = await unfolded(message.card, world);
    const offers = [...(await buttonsOn(card, world)), ...commandsOn(card), ...blocksOn(card, world)];
    ofMessages.push(offers.map((offer) => ({ ...offer, message })));
  }
  const all = ofMessages.flatMap((offers, index) =>
    offers.map((offer) => ({
      ...offer,
      weight: offer.weight * (index < NEWEST.messages || isOpenAlert(offer.message) ? NEWEST.factor : 1),
    })),
  );
  return [...Map.groupBy(all, identityOf).values()].map(([newest]) => newest!);
}

const isOpenAlert = (message?: Message): boolean => message?.isAlert === true && message.card.tone !== 'good';

const order = ({ channel: { messages } }: DataWorld, a: Message, b: Message) =>
  messages.indexOf(b) - messages.indexOf(a);

export function identityOf(offer: Offer): string {
  if ('button' in offer) return JSON.stringify([offer.button.cluster, offer.button.command, offer.button.options]);
  return 'line' in offer ? offer.line : `${offer.node} ${offer.block}`;
}

/** A direct answer arrives with its details behind their button. */
async function unfolded(card: Card, { running }: DataWorld): Promise<Card> {
  const id = card.actions?.find(({ opensDetails }) => opensDetails)?.ref.split('.')[1];
  const folded = id === undefined ? undefined : await running.store.details(id);
  return folded ? { ...card, details: folded.details, actions: [...(card.actions ?? []), ...folded.actions] } : card;
}

async function buttonsOn({ actions = [] }: Card, { running }: DataWorld): Promise<Offer[]> {
  const offers: Offer[] = [];
  for (const { ref, label, style } of actions) {
    const stored = await running.store.offer(ref);
    // She knows what she has seen, and no answer to any other form.
    const needsAnswer = Object.entries(stored?.options ?? {}).some(([name, value]) => value === '' && name !== 'seen');
    if (!stored || needsAnswer || !isOfInterest(stored.command)) continue;
    const risk = commandIn(stored.command)?.risk;
    const usual = risk === 'read' ? WEIGHTS.read : WEIGHTS.button;
    offers.push({
      name: ['button', stored.command, stored.options['vmid'], 'in', stored.cluster].filter(Boolean).join(' '),
      weight: style === 'primary' ? WEIGHTS.green : usual,
      deletes: risk === 'destructive',
      button: { ...stored, label },
    });
  }
  return offers;
}

const textsOn = ({ lines = [], facts = [], details = [] }: Card): CardText[] => [
  ...lines,
  ...facts.map(({ value }) => value),
  ...details,
];

const codeIn = (text: CardText): string[] =>
  cardTextParts(text).flatMap((part) => (typeof part !== 'string' && 'isCode' in part ? part.says : []));

function commandsOn(card: Card): Offer[] {
  const named = textsOn(card).flatMap((text) => [
    ...cardTextParts(text).flatMap((part) => (isCommandPart(part) && !part.isAside ? part.says : [])),
    ...codeIn(markCommands(text, '/pve ', commandIn)),
  ]);
  return named
    .filter((line) => ROOT.test(line))
    .map((line) => line.replace(ROOT, ''))
    .filter(isOfInterest)
    .map((line) => {
      const { name = line, risk } = commandIn(line) ?? {};
      return {
        name: ['type', name, /\b1\d\d\b/.exec(line)?.[0]].filter(Boolean).join(' '),
        weight: risk === 'read' ? WEIGHTS.read : WEIGHTS.line,
        deletes: risk === 'destructive',
        line,
      };
    });
}

/** A block is for the node that its comment names, or else the words before it. */
function blocksOn(card: Card, world: DataWorld): Offer[] {
  const claims = claimsOn(card).flatMap(({ claim }) => (claim.kind === 'sole-copy' ? claim : []));
  const parts = [
    ...textsOn(card).flatMap(cardTextParts),
    ...(card.code ?? []).map((says) => ({ says, isCode: true }) as const),
  ];
  const offers: Offer[] = [];
  let words = '';
  for (const part of parts) {
    const [block] = codeIn([part]);
    if (block === undefined || ROOT.test(block) || !SHELL_LINE.test(block)) {
      words += cardTextAsString([part]);
      continue;
    }
    const named = [...`${words}${block}`.matchAll(/[Rr]oot on (\w+)/g)].at(-1)?.[1];
    const node = world.nodes.find(({ name, powered }) => name === named && powered)?.name;
    const deletes = /pvesm free|--delete|destroy/.test(block);
    if (node) offers.push({ name: `paste on ${node}`, weight: WEIGHTS.block, deletes, node, block, claims });
  }
  return offers;
}
