import { worded } from '../../../core/alerts/advice.ts';
import type { GuestName } from '../../../core/alerts/news.ts';
import type { Advice, CardText, CommandOffer } from '../../../core/chat/card.ts';
import { DELETE_ONLY_BY_NAME, oldDisksText } from '../../../core/old-disks/describe.ts';
import { mayOfferDeletion } from '../../../core/old-disks/judge.ts';
import type { JudgedKeptDisks } from '../../../core/old-disks/read.ts';
import { freeKeptDiskLines } from '../../../core/old-disks/root-lines.ts';
import { GUEST_NOUN } from '../../../core/pve/type-words.ts';
import { cardText, commandText } from '../../../core/text/card-text.ts';
import { guestPart, timePart } from '../../../core/text/parts.ts';
import { guestList } from '../../detection/guest-names.ts';
import type { Trouble } from '../../detection/tracking.ts';

/** With `vmid`, it is the alert about a guest that stays off. */
export type ToldLeftToDo = { readonly node: string; readonly summary: string; readonly vmid?: number };

export interface LeftToDoScene {
  readonly zone: string;
  /** The guests of these records were restored without something, and have not run since. */
  readonly lacking: readonly JudgedKeptDisks[];
  readonly freeingNodes: readonly string[];
  readonly ignoredByHa: readonly number[];
}

const MAX_GUEST_LINES = 6;
const MAX_BUTTONS = 3;

const guestOf = ({ aside: { vmid, type, name } }: JudgedKeptDisks): GuestName => ({ vmid, type, name });
const guestsOf = (some: readonly JudgedKeptDisks[]) => [
  ...new Map(some.map((one) => [one.aside.vmid, guestOf(one)])).values(),
];
const asText = ({ command, options }: CommandOffer): CardText => commandText(command, options);

const disksText = ({ disks }: JudgedKeptDisks, zone: string): CardText =>
  oldDisksText(disks, (at) => [timePart(at, zone)]);

const goBackOffer = ({ aside: { vmid, type, node } }: JudgedKeptDisks): CommandOffer => ({
  label: `Start ${vmid} from its kept disks`,
  command: `${GUEST_NOUN[type]} recover`,
  options: { vmid: String(vmid), target: node },
});

const goBackText = ({ aside }: JudgedKeptDisks) => commandText('recover', { vmid: aside.vmid, target: aside.node });

const deleteOffer = ({ aside: { vmid, node } }: JudgedKeptDisks): CommandOffer => ({
  label: `Delete old disks of ${vmid}`,
  command: 'disk remove',
  options: { vmid: String(vmid), node },
});

const resumeHaOffer = ({ aside: { vmid }, guest }: JudgedKeptDisks): CommandOffer => ({
  label: `Let HA manage ${vmid} again`,
  command: 'ha set',
  options: { vmid: String(vmid), state: guest?.status === 'stopped' ? 'stopped' : 'started' },
});

export function lackTrouble(kept: JudgedKeptDisks, { zone }: LeftToDoScene): Trouble<ToldLeftToDo> {
  const { aside, contents, isUnchecked, volids } = kept;
  const { node, vmid } = aside;
  const guest = guestOf(kept);
  const title = cardText`${guestPart(guest)} stays OFF: it was restored without ${contents?.lacks?.join(', ') ?? ''}`;
  const lines: CardText[] = ['The backup did not hold that, so the guest was not started, and does not start at boot.'];
  if (volids.length > 0) lines.push(cardText`On ${node}: ${disksText(kept, zone)}`);
  const advice = adviseOnLack(kept);
  const offers = volids.length > 0 && !isUnchecked ? [goBackOffer(kept)] : [];
  const told = { node, vmid, summary: JSON.stringify([volids, advice.id]) };
  const about = { key: `kept-off/${vmid}`, kind: 'guest-kept-off', guest, from: node } as const;
  return { ...about, told, severity: 'warning', isQuiet: true, ...worded(title, lines, advice), offers };
}

function adviseOnLack(kept: JudgedKeptDisks): Advice {
  const { node } = kept.aside;
  if (kept.isUnchecked)
    return { id: 'wait', says: `wait until ${node} and its disks are back. This card then offers them.`, needs: [] };
  if (kept.volids.length > 0)
    return { id: 'go-back', says: cardText`go back to its own disks on ${node}: ${goBackText(kept)}`, needs: [] };
  const says = `${node} no longer has its old disks. Bring that data back from elsewhere, or decide that the guest can do without.`;
  return { id: 'replace-data', says, needs: [] };
}

/** Sorts the records of one node by what can be done about them. */
function sortByWork(node: string, all: readonly JudgedKeptDisks[], { lacking, ignoredByHa }: LeftToDoScene) {
  const withDisks = all.filter(({ volids }) => volids.length > 0);
  const deletable = withDisks.filter(({ disks }) => mayOfferDeletion(disks));
  const spared = withDisks.filter((one) => !deletable.includes(one));
  const present = withDisks.filter(({ guest }) => guest);
  const staysOff = (one: JudgedKeptDisks) =>
    lacking.includes(one) || (spared.includes(one) && one.guest?.status === 'stopped');
  const off = present.filter(staysOff);
  const goingOn = present.filter((one) => !off.includes(one));
  const isAway = goingOn.some(({ aside, guest }) => aside.mayGoHome && guest?.node !== node);
  // Away from that node, its config may name disks that are called like the old ones.
  const isInReachOfOldDisks = ({ aside, guest }: JudgedKeptDisks) =>
    guest?.node !== node && withDisks.some((one) => one.aside.vmid === aside.vmid);
  const ignored = all.filter(({ aside }) => ignoredByHa.includes(aside.vmid));
  const stillIgnored = ignored.filter(isInReachOfOldDisks);
  const resumable = ignored.filter((one) => !stillIgnored.includes(one));
  return { withDisks, deletable, spared, off, goingOn, isAway, stillIgnored, resumable };
}

type Work = ReturnType<typeof sortByWork>;

export function keptDisksTrouble(
  node: string,
  unsorted: readonly JudgedKeptDisks[],
  scene: LeftToDoScene,
): Trouble<ToldLeftToDo> {
  const all = unsorted.toSorted((a, b) => a.aside.vmid - b.aside.vmid);
  const work = sortByWork(node, all, scene);
  const fromChat = scene.freeingNodes.includes(node) ? work.deletable.map(deleteOffer) : [];
  const home = work.isAway ? [{ label: `Return ${node} to normal`, command: 'node return', options: { node } }] : [];
  const candidates = [
    ...work.off.map(goBackOffer),
    ...home,
    ...work.resumable.map(resumeHaOffer),
    ...work.goingOn.map(goBackOffer),
    ...fromChat,
  ];
  const offers = [...new Map(candidates.map((offer) => [offer.label, offer])).values()].slice(0, MAX_BUTTONS);
  const lines = [...diskLines(work, scene.zone), ...wayLines(node, work), ...haLines(node, work)];
  const advice = adviseOnDeletion(node, work, fromChat[0], scene.zone);
  const title =
    work.withDisks.length > 0
      ? cardText`Left to do after the outage: ${node} keeps old disks of ${guestList(guestsOf(work.withDisks), 3)}`
      : cardText`Left to do after the outage of ${node}: HA still ignores ${guestList(guestsOf(all), 3)}`;
  const wording = worded(title, lines, advice);
  const told = { node, summary: JSON.stringify([wording.text, offers]) };
  const about = { key: `kept-disks/${node}`, from: node, guests: guestsOf(all) };
  return { ...about, told, severity: 'warning', isQuiet: true, ...wording, offers };
}

/** Only copies come first, and none is cut off. Root's lines say what the others hold. */
function diskLines({ deletable, spared }: Work, zone: string): CardText[] {
  const describe = (kept: JudgedKeptDisks) => cardText`${guestPart(guestOf(kept))}: ${disksText(kept, zone)}`;
  const room = Math.max(0, MAX_GUEST_LINES - spared.length);
  const lines = [...spared, ...deletable.slice(0, room)].map(describe);
  if (deletable.length > room) lines.push(cardText`Also: ${guestList(guestsOf(deletable.slice(room)))}.`);
  if (spared.length > 0) lines.push(DELETE_ONLY_BY_NAME);
  return lines;
}

/** Files can be read only from a container's disk on ZFS, and only while the guest is on another node. */
const hasReadableFiles = ({ aside, guest, volids }: JudgedKeptDisks): boolean =>
  guest?.node !== aside.node && volids.some((volid) => volid.includes(':subvol-'));

function wayLines(node: string, { off, goingOn, isAway }: Work): CardText[] {
  const lines: CardText[] = off.map(
    (kept) => cardText`${guestPart(guestOf(kept))} stays off. To go back to its own disks: ${goBackText(kept)}`,
  );
  const [first] = goingOn;
  if (!first) return lines;
  const others = off.length > 0 ? 'The other guests' : 'The guests';
  lines.push(`${others} have gone on without those changes, on other disks. Bascule deletes neither state.`);
  const readable = goingOn.find(hasReadableFiles);
  if (readable) {
    const restore = commandText('file restore', { vmid: readable.aside.vmid, from: `${node}:live` });
    lines.push(cardText`To get a file from the old disks: ${restore}`);
  }
  if (isAway) lines.push(cardText`To move them home as they are: ${commandText('node return', { node })}`);
  lines.push(cardText`To go back to the kept disks of one: ${goBackText(first)}`);
  return lines;
}

function haLines(node: string, { stillIgnored, resumable }: Work): CardText[] {
  const lines: CardText[] = resumable.map(
    (kept) => cardText`HA still ignores ${guestPart(guestOf(kept))}. To end that: ${asText(resumeHaOffer(kept))}`,
  );
  if (stillIgnored.length === 0) return lines;
  const guests = guestList(guestsOf(stillIgnored));
  const until = `This card offers to end that once those disks are deleted, or the guest is on ${node}.`;
  return [...lines, cardText`HA ignores ${guests}, since it could start a guest from its old disks. ${until}`];
}

function adviseOnDeletion(node: string, { deletable }: Work, offer: CommandOffer | undefined, zone: string) {
  if (deletable.length === 0) return undefined;
  const inChat = offer ? cardText`with ${asText(offer)}, or ` : '';
  const says = cardText`when nobody needs those changes any more, delete the disks ${inChat}as root on ${node}.`;
  const shell = deletable.flatMap((kept) => freeKeptDiskLines(kept, kept.disks, zone));
  return { id: 'delete-kept-disks', says, needs: [node], shell };
}
