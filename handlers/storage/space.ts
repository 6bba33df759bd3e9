import type { Card } from '../../src/core/card.ts';
import type { Storage } from '../../src/core/cluster.ts';
import { type Answered, defineCommand, type ReadContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { allInSlices } from '../../src/core/slices.ts';
import { percent, size } from '../../src/core/text/format.ts';
import { knownNode, online } from '../parts/checks.ts';
import { attempt } from '../parts/guests.ts';
import { node, optional, storage } from '../parts/options.ts';
import { readOutside } from '../parts/outside.ts';
import { seeBackups } from '../parts/privileges.ts';
import type { Holder, Place } from './parts/holder.ts';
import { holdersOf } from './parts/holders.ts';

export const storageSpace = defineCommand({
  name: 'storage space',
  summary: 'What fills a storage, the largest first, and what of it could be deleted',
  examples: ['storage space ovh1 local-zfs', 'storage space'],
  options: {
    node: optional(node, 'Name of the node; default: the one whose storage is fullest'),
    storage: optional(storage, 'Which storage; default: the fullest'),
  },
  positional: ['node', 'storage'],
  action: 'storage.space',
  aliases: ['pvesm status'],
  privileges: seeBackups,
  risk: 'read',
  async answer(wanted, context) {
    const place = await placeOf(wanted, context);
    const [holders, outside] = await Promise.all([holdersOf(place, context), outsideOfDisks(place, context)]);
    const card = cardOf(place, holders, context);
    return { ...card, lines: [...(card.lines ?? []), ...outside] };
  },
});

interface Wanted {
  readonly node?: string | undefined;
  readonly storage?: string | undefined;
}

const fullness = ({ free = 0, total }: Storage): number => (total ? 1 - free / total : 0);

/** Of several that fit the fullest. */
async function placeOf(wanted: Wanted, { reader }: ReadContext): Promise<Place> {
  const what = 'No storage was looked at';
  const nodes = await reader.nodes();
  const named = wanted.node === undefined ? undefined : knownNode(nodes, wanted.node, what);
  if (named) online(named, nodes, what);
  const asked = named ? [named] : nodes.filter((one) => one.online);
  const looks = await allInSlices(asked, async ({ name }) => ({
    name,
    storages: await attempt(() => reader.storages(name)),
  }));
  const places = looks.flatMap(({ name, storages }) =>
    'value' in storages ? storages.value.map((each) => ({ node: name, storage: each })) : [],
  );
  const fitting = places.filter((place) => wanted.storage === undefined || place.storage.id === wanted.storage);
  const [fullest] = fitting
    .filter((place) => place.storage.active)
    .toSorted((a, b) => fullness(b.storage) - fullness(a.storage));
  if (fullest) return fullest;
  const where = named ? `on ${named.name}` : 'on any node';
  const ids = [...new Set(places.filter((place) => place.storage.active).map((place) => place.storage.id))];
  return fail(fitting.length > 0 ? 'unavailable' : 'not-found', {
    what,
    why:
      fitting.length > 0
        ? `${wanted.storage ?? 'The storage'} is not active ${where}`
        : `There is no ${wanted.storage ?? 'storage'} ${where} that the bot may see`,
    next:
      ids.length > 0
        ? `choose one of ${ids.map((id) => `storage:${id}`).join(', ')}`
        : "check that the bot's token has Datastore.Audit",
  });
}

/** They may fill the same pool, and no storage lists them. */
async function outsideOfDisks({ node: name, storage: found }: Place, { reader }: ReadContext) {
  if (!found.content.includes('rootdir')) return [];
  const guests = await reader.guests();
  return readOutside(
    guests.filter((guest) => guest.node === name),
    'size',
    reader,
  );
}

const ROWS = 12;
const BUTTONS = 3;
const LINES = 8;

function cardOf({ node: name, storage: found }: Place, holders: readonly Holder[], context: ReadContext): Answered {
  const full = fullness(found);
  const where = found.shared ? found.id : `${found.id} on ${name}`;
  const goes = holders.filter(({ go }) => go);
  const lines = goes.flatMap(({ go }) => go?.type ?? []);
  const offers = goes.flatMap(({ go }) => go?.offer ?? []).slice(0, BUTTONS);
  const blind = found.type === 'zfspool' && !context.nodes.has(name);
  const isTight = full >= 0.85;
  return {
    title: `Storage ${percent(full)} full: ${where}, ${size(found.free ?? 0)} free`,
    tone: isTight ? 'warning' : 'plain',
    lines:
      holders.length > 0
        ? [...doubtIn(holders), ...advice(goes, lines, name, isTight)]
        : ['The bot sees no disks, backups or templates there.', ...(isTight ? [MAKE_ROOM] : [])],
    ...(holders.length > 0 ? { table: tableOf(holders) } : {}),
    ...(lines.length > 0 ? { code: [lines.slice(0, LINES).join('\n')] } : {}),
    ...(offers.length > 0 ? { offers } : {}),
    ...(blind
      ? { footer: `With SSH access to ${name}, this also shows what snapshots hold, and what disks really use` }
      : {}),
  };
}

const MAKE_ROOM = 'Next: move a guest to another storage or node, or add space.';

function doubtIn(holders: readonly Holder[]): readonly string[] {
  const doubt = holders.find((holder) => holder.doubt)?.doubt;
  return doubt ? [`No disk is offered for deleting, since a guest may still use it: ${doubt}.`] : [];
}

function advice(goes: readonly Holder[], lines: readonly string[], name: string, isTight: boolean): readonly string[] {
  const [largest] = goes;
  if (!largest) return ['Nothing here can simply go.', ...(isTight ? [MAKE_ROOM] : [])];
  return [
    `Could go first: ${largest.what}, ${sizeOf(largest)}: ${largest.go!.why}.`,
    ...(lines.length > 0 ? [`Next: look at what you delete, then type on ${name}. It CANNOT be undone.`] : []),
  ];
}

function sizeOf({ bytes, upTo, atLeast }: Holder): string {
  if (atLeast) return `at least ${size(bytes)}`;
  return upTo ? `up to ${size(bytes)}` : size(bytes);
}

function tableOf(holders: readonly Holder[]): NonNullable<Card['table']> {
  const rest = holders.slice(ROWS);
  const others = { what: `${rest.length} more`, bytes: rest.reduce((total, { bytes }) => total + bytes, 0) };
  return {
    columns: ['Size', 'What', 'Could go'],
    rows: [...holders.slice(0, ROWS), ...(rest.length > 0 ? [others] : [])].map((holder) => [
      sizeOf(holder),
      holder.what,
      'go' in holder && holder.go ? 'yes' : '',
    ]),
  };
}
