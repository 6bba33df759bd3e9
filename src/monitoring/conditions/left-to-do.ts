import { worded } from '../../core/alerts/advice.ts';
import { type DetectorWorld, endsAs, type GuestName } from '../../core/alerts/news.ts';
import type { CardText, CommandOffer } from '../../core/chat/card.ts';
import type { KeptDisks } from '../../core/old-disks/find-kept.ts';
import { GUEST_NOUN, GUEST_TOOL } from '../../core/pve/type-words.ts';
import { setAsideKey } from '../../core/store/set-aside.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { guestPart, timePart } from '../../core/text/parts.ts';
import { quoteForShell } from '../../core/text/shell-word.ts';
import { defineCondition } from '../detection/condition.ts';
import { guestList } from '../detection/guest-names.ts';
import type { Trouble } from '../detection/tracking.ts';

/**
 * A guest that was restored during an outage has two states, and neither contains the other. So the bot deletes neither,
 * and this alert lists the disks that the guest does not run on, from the node's return until they are gone.
 */

/** The bot answers this itself. */
export const KEPT_DISKS_ENDPOINT = 'bascule:kept-disks';

interface Answer {
  readonly found: readonly KeptDisks[];
  /** The keys of all records of the cluster. */
  readonly keys: readonly string[];
}

interface Memory {
  /** The keys of the records whose disks were seen to be gone. They are not looked for again. */
  gone: string[];
}

type Told = { readonly node: string; readonly summary: string };

const MAX_GUEST_LINES = 6;
const MAX_BUTTONS = 3;

export const keptDisksDetector = defineCondition<Memory, Told>({
  name: 'kept disks',
  kinds: { bad: 'old-disks-kept', ok: 'old-disks-kept' },
  postsAgainOn: ['summary'],
  hasNoDuration: true,
  initialMemory: { gone: [] },
  readsEndpoint: (endpoint) => endpoint === KEPT_DISKS_ENDPOINT,
  readAnswer(memory, answer, { world }) {
    const { found, keys } = answer.data as Answer;
    // A record is written while its guest still runs on those disks, so a young one proves nothing yet.
    const isSettled = ({ aside }: KeptDisks) => !aside.isNumberHeld;
    const gone = found
      .filter((one) => one.volids.length === 0 && isSettled(one))
      .map(({ aside }) => setAsideKey(aside));
    memory.gone = [...memory.gone.filter((key) => keys.includes(key)), ...gone];
    const unchecked = new Set(found.filter(({ isUnchecked }) => isUnchecked).map(({ aside }) => aside.node));
    const kept = found.filter((one) => one.volids.length > 0 && isSettled(one) && !unchecked.has(one.aside.node));
    return {
      troubles: [...Map.groupBy(kept, ({ aside }) => aside.node)].map(([node, some]) => troubleOf(node, some, world)),
      endOf: ({ node }) =>
        unchecked.has(node) ? undefined : { ...endsAs(true), ...worded(`${node} keeps no old disks any more`) },
    };
  },
});

const guestOf = ({ aside: { vmid, type, name } }: KeptDisks): GuestName => ({ vmid, type, name });

function troubleOf(node: string, unsorted: readonly KeptDisks[], world: DetectorWorld): Trouble<Told> {
  const kept = unsorted.toSorted((a, b) => a.aside.vmid - b.aside.vmid);
  const guests = [...new Map(kept.map((one) => [one.aside.vmid, guestOf(one)])).values()];
  const present = guests.filter(({ vmid }) => vmid in world.guests);
  const isAway = ({ aside }: KeptDisks) => aside.mayGoHome && (world.guests[aside.vmid]?.node ?? node) !== node;
  const home = kept.some(isAway)
    ? [{ label: `Return ${node} to normal`, command: 'node return', options: { node } }]
    : [];
  const offers = [...home, ...present.slice(0, MAX_BUTTONS - home.length).map((guest) => goBackOffer(guest, node))];

  const lines = kept.slice(0, MAX_GUEST_LINES).map((one) => keptLine(one, world));
  if (kept.length > MAX_GUEST_LINES)
    lines.push(cardText`Also: ${guestList(kept.slice(MAX_GUEST_LINES).map(guestOf))}.`);
  lines.push('The guests run on other disks, with what they have written since. Bascule deletes neither state.');
  if (home.length > 0) lines.push(cardText`To move them home as they are: ${commandText('node return', { node })}`);
  const [first] = present;
  if (first)
    lines.push(
      cardText`To go back to the kept disks of one: ${commandText('recover', { vmid: first.vmid, target: node })}`,
    );
  const says = `when nobody needs these disks any more, delete them as root on ${node}.`;
  const advice = { id: 'delete-kept-disks', says, needs: [node], shell: kept.flatMap(deletionLines) };
  const title = cardText`Left to do after the outage: ${node} keeps old disks of ${guestList(guests, 3)}`;
  const told = { node, summary: JSON.stringify([advice.shell, offers]) };
  const key = `kept-disks/${node}`;
  return { key, told, severity: 'warning', isQuiet: true, from: node, guests, ...worded(title, lines, advice), offers };
}

function keptLine(kept: KeptDisks, { limits }: DetectorWorld): CardText {
  const until = timePart(kept.aside.until, limits.zone);
  return cardText`${guestPart(guestOf(kept))}: its data until ${until}, in ${kept.volids.join(', ')}.`;
}

const goBackOffer = ({ vmid, type = 'lxc' }: GuestName, target: string): CommandOffer => ({
  label: `Start ${vmid} from its kept disks`,
  command: `${GUEST_NOUN[type]} recover`,
  options: { vmid: String(vmid), target },
});

/**
 * A line stays in the chat after the guest has gone back to that disk, so each first looks at the config on its node.
 * Freeing a disk that is listed as unused would leave an entry that points at nothing.
 */
function deletionLines({ aside: { vmid, type }, volids, unusedKeys }: KeptDisks): string[] {
  const config = `/etc/pve/${type === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf`;
  return volids.map((volid) => {
    const key = unusedKeys[volid];
    if (!key) return `grep -qsF ${quoteForShell(volid)} ${config} || pvesm free ${quoteForShell(volid)}`;
    return `grep -qxF ${quoteForShell(`${key}: ${volid}`)} ${config} && ${GUEST_TOOL[type]} set ${vmid} --delete ${key}`;
  });
}
