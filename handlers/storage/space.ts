import type { Table } from '../../src/core/chat/card.ts';
import type { Storage } from '../../src/core/cluster/cluster.ts';
import { type CardWithOffers, defineCommand, type ReadContext } from '../../src/core/commands/command.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { SEE_BACKUPS_PRIVILEGES } from '../../src/core/operations/privileges.ts';
import { findByName } from '../../src/core/text/find-by-name.ts';
import { formatBytes, formatPercent, linesAtMost } from '../../src/core/text/format.ts';
import { allInSlices } from '../../src/core/waiting/slices.ts';
import { tokenCannotSeeBackups } from '../backup/inventory/token-rights.ts';
import { readBindMountWarning } from '../cards/bind-mounts.ts';
import { lastSeenStorages } from '../cluster/last-seen/cards.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { takesBackups } from '../guest/backups.ts';
import { requireNode, requireNodeOnline } from '../operations/preconditions.ts';
import { nodeOption, optional, storageOption } from '../options/index.ts';
import { readUsageRows } from './usage/all-rows.ts';
import { describeOtherDataSets, readFullerPool } from './usage/pool.ts';
import type { NodeStorage, UsageRow } from './usage/row.ts';

export const storageSpace = defineCommand({
  name: 'storage space',
  summary: 'What fills a storage, the largest first, and what of it could be deleted',
  examples: ['storage space ovh1 local-zfs', 'storage space'],
  options: {
    node: optional(nodeOption, 'Name of the node; default: the one whose storage is fullest'),
    storage: optional(storageOption, 'Which storage; default: the fullest'),
  },
  positional: ['node', 'storage'],
  action: 'storage.space',
  aliases: ['pvesm status'],
  privileges: SEE_BACKUPS_PRIVILEGES,
  risk: 'read',
  everyCluster: true,
  async answer(wanted, context) {
    const place = await findFullestStorage(wanted, context);
    const [holders, outside, unlisted, pool] = await Promise.all([
      readUsageRows(place, context).catch((error: unknown) => {
        // Whoever names no storage asks how full things are, which is known even of one that hangs.
        if (wanted.storage !== undefined || !(error instanceof Failed) || error.failure.kind !== 'unavailable')
          throw error;
        return error;
      }),
      bindMountLines(place, context),
      unlistedBackupLines(place, context),
      readFullerPool(place, fullness(place.storage), context),
    ]);
    if (holders instanceof Failed) return unreadCard(place, holders);
    const card = cardOf(place, holders, context);
    const lines = [...unlisted, ...(card.lines ?? []), ...outside];
    if (!pool) return { ...card, lines };
    return {
      ...card,
      title: `ZFS pool ${formatPercent(pool.fullness)} full: ${pool.name} on ${place.node}`,
      tone: pool.fullness >= TIGHT ? 'warning' : card.tone,
      lines: [
        await describeOtherDataSets(place.node, pool.name, context),
        `${card.title}. That counts only its own data.`,
        ...lines,
      ],
    };
  },
  answerFromMemory: lastSeenStorages,
});

interface Wanted {
  readonly node?: string | undefined;
  readonly storage?: string | undefined;
}

const fullness = ({ free = 0, total }: Storage): number => (total ? 1 - free / total : 0);

/** Where several storages fit what was typed, the fullest is meant. */
async function findFullestStorage(wanted: Wanted, { reader }: ReadContext): Promise<NodeStorage> {
  const what = 'No storage was checked';
  const nodes = await reader.nodes();
  const named = wanted.node === undefined ? undefined : requireNode(nodes, wanted.node, what);
  if (named) requireNodeOnline(named, nodes, what);
  const asked = named ? [named] : nodes.filter((candidate) => candidate.online);
  const unread: string[] = [];
  const placesByNode = await allInSlices(asked, async ({ name }) => {
    const storages = await attempt(() => reader.storages(name));
    if ('failed' in storages) {
      unread.push(`The storages of ${name} could not be read: ${storages.failed}`);
      return [];
    }
    return storages.value.map((found): NodeStorage => ({ node: name, storage: found }));
  });
  const places = placesByNode.flat();
  const wantedId = findByName(places, wanted.storage ?? '', (place) => place.storage.id)?.storage.id;
  const fitting = places.filter((place) => wanted.storage === undefined || place.storage.id === wantedId);
  const [fullest] = fitting
    .filter((place) => place.storage.active)
    .toSorted((a, b) => fullness(b.storage) - fullness(a.storage));
  if (fullest) return fullest;
  const [why] = unread.sort();
  if (why) fail('unavailable', { what, why, next: 'ask again once that is fixed' });
  const where = named ? `on ${named.name}` : 'on any node';
  const ids = [...new Set(places.filter((place) => place.storage.active).map((place) => place.storage.id))];
  let next = "check that the bot's token has Datastore.Audit";
  if (ids.length > 0) next = `choose one of ${ids.map((id) => `storage:${id}`).join(', ')}`;
  if (fitting.length > 0)
    fail('unavailable', { what, why: `${wanted.storage ?? 'The storage'} is not active ${where}`, next });
  return fail('not-found', {
    what,
    why: `There is no ${wanted.storage ?? 'storage'} ${where} that the bot may see`,
    next,
  });
}

/** Bind mounts may fill the same pool, and no storage lists them. */
async function bindMountLines({ node: name, storage: found }: NodeStorage, { reader }: ReadContext) {
  if (!found.content.includes('rootdir')) return [];
  const guests = await reader.guests();
  return readBindMountWarning(
    guests.filter((guest) => guest.node === name),
    'size',
    reader,
  );
}

async function unlistedBackupLines({ storage: found }: NodeStorage, { reader, root }: ReadContext) {
  if (!takesBackups(found) || !(await tokenCannotSeeBackups(reader, found.id))) return [];
  return [`Backups are not counted: the bot's token may not see their sizes. Their names: ${root}backup list`];
}

const TIGHT = 0.85;
const MAX_ROWS = 12;
const MAX_BUTTONS = 3;
const MAX_COMMANDS = 8;

function titleOf({ node, storage }: NodeStorage): string {
  const where = storage.shared ? storage.id : `${storage.id} on ${node}`;
  return `Storage ${formatPercent(fullness(storage))} full: ${where}, ${formatBytes(storage.free ?? 0)} free`;
}

const unreadCard = (place: NodeStorage, { failure }: Failed): CardWithOffers => ({
  title: titleOf(place),
  tone: 'warning',
  lines: [
    `That is what Proxmox last reported. What fills it is unknown: ${failure.why}.`,
    'Next: to look into another storage, name it with storage:',
  ],
});

function cardOf(place: NodeStorage, holders: readonly UsageRow[], context: ReadContext): CardWithOffers {
  const { node: name, storage: found } = place;
  const deletable = holders.filter(({ go }) => go);
  const commands = deletable.flatMap(({ go }) => go?.type ?? []);
  const isTight = fullness(found) >= TIGHT;
  const lines = [...doubtLines(holders), ...advice(holders, commands, name)];
  if (isTight && deletable.length === 0) lines.push(MAKE_ROOM);
  let footer: string | undefined;
  if (found.type === 'zfspool' && !context.nodes.has(name))
    footer = `With SSH access to ${name}, this also shows what snapshots hold, and what disks really use`;
  return {
    title: titleOf(place),
    tone: isTight ? 'warning' : 'plain',
    lines,
    table: tableOf(holders),
    code: commands.length > 0 ? [linesAtMost(commands, MAX_COMMANDS, (more) => `# ${more}`).join('\n')] : undefined,
    offers: deletable.flatMap(({ go }) => go?.offer ?? []).slice(0, MAX_BUTTONS),
    footer,
  };
}

const MAKE_ROOM = 'Next: move a guest to another storage or node, or add space.';

function doubtLines(holders: readonly UsageRow[]): readonly string[] {
  const doubt = holders.find((holder) => holder.doubt)?.doubt;
  if (!doubt) return [];
  return [`No disk is offered for deleting, since a guest may still use it: ${doubt}.`];
}

function advice(holders: readonly UsageRow[], commands: readonly string[], nodeName: string): readonly string[] {
  if (holders.length === 0) return ['The bot sees no disks, backups or templates there.'];
  const largest = holders.find(({ go }) => go);
  if (!largest?.go) return ['Nothing here is clearly safe to delete.'];
  const lines = [`Consider deleting first: ${largest.what}, ${sizeOf(largest)}: ${largest.go.why}.`];
  if (commands.length > 0)
    lines.push(`Next: look at what you delete, then type on ${nodeName}. Deleting cannot be undone.`);
  return lines;
}

function sizeOf({ bytes, upTo, atLeast }: UsageRow): string {
  if (atLeast) return `at least ${formatBytes(bytes)}`;
  if (upTo) return `up to ${formatBytes(bytes)}`;
  return formatBytes(bytes);
}

function tableOf(holders: readonly UsageRow[]): Table | undefined {
  if (holders.length === 0) return undefined;
  const listed = holders.slice(0, MAX_ROWS);
  const rest = holders.slice(MAX_ROWS);
  if (rest.length > 0)
    listed.push({ what: `${rest.length} more`, bytes: rest.reduce((total, { bytes }) => total + bytes, 0) });
  return {
    columns: ['Size', 'What', 'Could go'],
    rows: listed.map((holder) => [sizeOf(holder), holder.what, holder.go ? 'yes' : '']),
  };
}
