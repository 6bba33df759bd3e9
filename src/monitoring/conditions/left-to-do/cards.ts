import { worded } from '../../../core/alerts/advice.ts';
import type { GuestName } from '../../../core/alerts/news.ts';
import type { Advice, CardText, CommandOffer } from '../../../core/chat/card.ts';
import { DELETE_ONLY_BY_NAME, oldDisksText } from '../../../core/old-disks/describe.ts';
import { hasNothingOfItsOwn, mayOfferDeletion } from '../../../core/old-disks/judge.ts';
import { deleteOffer, goBackAdvice, goBackOffer } from '../../../core/old-disks/offers.ts';
import { hasReadableFiles, type JudgedKeptDisks, waitsForOldDisks } from '../../../core/old-disks/read.ts';
import { freeKeptDiskBlock } from '../../../core/old-disks/root-lines.ts';
import type { SetAside } from '../../../core/store/set-aside.ts';
import { cardText, commandText } from '../../../core/text/card-text.ts';
import { codeBlock, inDetails } from '../../../core/text/folded.ts';
import { outcomeRows } from '../../../core/text/outcome-rows.ts';
import { guestPart, guestsPart, timePart } from '../../../core/text/parts.ts';
import { guestList } from '../../detection/guest-names.ts';
import type { Trouble } from '../../detection/tracking.ts';
import { oldDataLines } from './old-data.ts';

/** With `vmid`, it is the alert about a guest that stays off. */
export type ToldLeftToDo = { readonly node: string; readonly summary: string; readonly vmid?: number };

export interface LeftToDoScene {
  readonly zone: string;
  /** The guests of these records were restored without something, and have not run since. */
  readonly lacking: readonly JudgedKeptDisks[];
  readonly freeingNodes: readonly string[];
  readonly ignoredByHa: readonly number[];
}

const MAX_BUTTONS = 3;

const guestOf = ({ aside: { vmid, type, name } }: JudgedKeptDisks): GuestName => ({ vmid, type, name });
const guestsOf = (some: readonly JudgedKeptDisks[]) => [
  ...new Map(some.map((one) => [one.aside.vmid, guestOf(one)])).values(),
];
const asText = ({ command, options }: CommandOffer): CardText => commandText(command, options);

const disksText = ({ disks }: JudgedKeptDisks, zone: string): CardText =>
  oldDisksText(disks, (at) => [timePart(at, zone)]);

const asNextStep = (offer: CommandOffer): CommandOffer => ({ ...offer, style: 'primary' });
const folded = (offer: CommandOffer): CommandOffer => ({ ...offer, isInDetails: true });

const fileOffer = ({ aside: { vmid, node } }: JudgedKeptDisks): CommandOffer => ({
  label: `Restore a file of ${vmid}…`,
  command: 'file restore',
  options: { vmid: String(vmid), from: `${node}:live`, path: '' },
});

const goBackText = ({ vmid, node }: SetAside) => commandText('recover', { vmid, target: node });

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
  const offers = volids.length > 0 && !isUnchecked ? [asNextStep(goBackOffer(aside))] : [];
  const told = { node, vmid, summary: JSON.stringify([volids, advice.id]) };
  const about = { key: `kept-off/${vmid}`, kind: 'guest-kept-off', guest, from: node } as const;
  return { ...about, told, severity: 'warning', isQuiet: true, ...worded(title, lines, advice), offers };
}

function adviseOnLack(kept: JudgedKeptDisks): Advice {
  const { node } = kept.aside;
  if (kept.isUnchecked)
    return { id: 'wait', says: `wait until ${node} and its disks are back. This card then offers them.`, needs: [] };
  if (kept.volids.length > 0)
    return { id: 'go-back', says: cardText`go back to its own disks on ${node}: ${goBackText(kept.aside)}`, needs: [] };
  const says = `${node} no longer has its old disks. Bring that data back from elsewhere, or decide that the guest can do without.`;
  return { id: 'replace-data', says, needs: [] };
}

/** Sorts the records of one node by what can be done about them. */
function sortByWork(node: string, all: readonly JudgedKeptDisks[], { lacking, ignoredByHa }: LeftToDoScene) {
  const withDisks = all.filter(({ volids }) => volids.length > 0);
  const present = withDisks.filter(({ guest }) => guest);
  const goingBack = present.filter((one) => lacking.includes(one) || waitsForOldDisks(one));
  const others = present.filter(({ aside }) => !goingBack.some((one) => one.aside.vmid === aside.vmid));
  const inDoubt = others.filter(({ disks, goneOn }) => goneOn === 'unknown' && !disks.every(hasNothingOfItsOwn));
  const goneOn = others.filter((one) => !inDoubt.includes(one));
  const deletable = withDisks.filter((one) => mayOfferDeletion(one.disks) && !goingBack.includes(one));
  const isAway = others.some(({ aside, guest }) => aside.mayGoHome && guest?.node !== node);
  // Away from that node, its config may name disks that are called like the old ones.
  const isInReachOfOldDisks = ({ aside, guest }: JudgedKeptDisks) =>
    guest?.node !== node && withDisks.some((one) => one.aside.vmid === aside.vmid);
  const ignored = all.filter(({ aside }) => ignoredByHa.includes(aside.vmid));
  const stillIgnored = ignored.filter(isInReachOfOldDisks);
  const resumable = ignored.filter((one) => !stillIgnored.includes(one));
  return { withDisks, deletable, goingBack, inDoubt, goneOn, isAway, stillIgnored, resumable };
}

type Work = ReturnType<typeof sortByWork>;

export function keptDisksTrouble(
  node: string,
  unsorted: readonly JudgedKeptDisks[],
  scene: LeftToDoScene,
): Trouble<ToldLeftToDo> {
  const all = unsorted.toSorted((a, b) => a.aside.vmid - b.aside.vmid);
  const work = sortByWork(node, all, scene);
  const { advice, buttons } = chooseStep(node, work, scene);
  const home = { label: `Return ${node} to normal`, command: 'node return', options: { node } };
  const toHome = work.isAway ? [work.goingBack.length + work.resumable.length > 0 ? folded(home) : home] : [];
  const distinct = [...new Map(buttons.map((offer) => [offer.label, offer])).values()];
  const offers = [...distinct.slice(0, MAX_BUTTONS - toHome.length), ...toHome];
  const rows = guestRows(work);
  const lines = [
    ...oldDataLines(
      work.withDisks.flatMap(({ disks }) => disks),
      scene.zone,
    ),
    ...waitingLines(work),
    ...rows.lines,
    ...haLines(node, work),
    ...[...rows.details, ...detailLines(node, work, scene)].map(inDetails),
    // Where deleting is the next step, root's lines go with that.
    ...(advice?.shell ? [] : work.deletable.map((kept) => codeBlock(...rootLines(kept, scene.zone)))),
  ];
  const wording = worded(titleOf(node, all, work), lines, advice);
  const told = { node, summary: JSON.stringify([wording.text, offers]) };
  const about = { key: `kept-disks/${node}`, from: node, guests: guestsOf(all) };
  return { ...about, told, severity: 'warning', isQuiet: true, ...wording, offers };
}

function titleOf(node: string, all: readonly JudgedKeptDisks[], { withDisks }: Work): CardText {
  const guests = guestsOf(withDisks);
  if (guests.length === 0)
    return cardText`Left to do after the outage of ${node}: HA still ignores ${guestList(guestsOf(all), 3)}`;
  const whose = guests.length > 2 ? guestsPart(guests, `${guests.length} restored guests`) : guestList(guests);
  return cardText`${node} keeps the old disks of ${whose}`;
}

function waitingLines({ goingBack, inDoubt }: Work): CardText[] {
  const lines: CardText[] = [];
  const [waiting, doubtful] = [guestsOf(goingBack), guestsOf(inDoubt)];
  const state =
    waiting.length > 1
      ? 'are down, and have not run since their restore. Their old disks have their newest data.'
      : 'is down, and has not run since its restore. Its old disks have its newest data.';
  if (waiting.length > 0) lines.push(cardText`${guestList(waiting)} ${state}`);
  if (doubtful.length > 0)
    lines.push(
      cardText`It is unknown whether ${guestList(doubtful)} ran after the restore. The old disks may have the newest data.`,
    );
  return lines;
}

/** Of a guest whose node is unreachable in turn, another alert tells. */
function guestRows({ goneOn }: Work) {
  const guests = new Map(
    goneOn.flatMap(({ guest }) => (guest && guest.status !== 'unknown' ? [[guest.vmid, guest]] : [])),
  );
  return outcomeRows(
    [...guests.values()].map((guest) => ({
      guest,
      outcome: guest.status === 'stopped' ? { is: 'down' } : { is: 'runs', on: guest.node },
    })),
  );
}

function haLines(node: string, { stillIgnored, resumable }: Work): CardText[] {
  const lines: CardText[] = [];
  if (resumable.length > 0) lines.push(cardText`HA still ignores ${guestList(guestsOf(resumable))}.`);
  const waiting = guestsOf(stillIgnored);
  const until = waiting.length > 1 ? 'their old disks are deleted, or they are' : 'its old disks are deleted, or it is';
  if (waiting.length > 0)
    lines.push(cardText`HA does not protect ${guestList(waiting)} until ${until} back on ${node}.`);
  return lines;
}

/** For each guest: its volumes, and the commands to get a file, to go back and to delete. */
function detailLines(node: string, work: Work, { freeingNodes, zone }: LeftToDoScene): CardText[] {
  const lines = work.withDisks.flatMap((kept) => {
    const { aside, guest } = kept;
    const name = guestPart(guestOf(kept));
    const way = (words: string, command: CardText) => cardText`${words} ${name}: ${command}`;
    const ways = [cardText`${name}${guest ? '' : ', which no longer exists'}: ${disksText(kept, zone)}`];
    if (hasReadableFiles(kept))
      ways.push(way('To get a file of', commandText('file restore', { vmid: aside.vmid, from: `${node}:live` })));
    if (guest) ways.push(way('To go back to the old disks of', goBackText(aside)));
    if (freeingNodes.includes(node) && work.deletable.includes(kept))
      ways.push(way('To delete the old disks of', asText(deleteOffer(aside))));
    return ways;
  });
  if (work.deletable.length + work.goingBack.length < work.withDisks.length) lines.push(DELETE_ONLY_BY_NAME);
  const resumes = work.resumable.map(resumeHaOffer).map((offer) => cardText`${offer.label}: ${asText(offer)}`);
  return [...lines, ...resumes];
}

function rootLines(kept: JudgedKeptDisks, zone: string): CardText[] {
  return freeKeptDiskBlock(kept, zone).map((line) => [guestPart(guestOf(kept), line)]);
}

interface Step {
  readonly advice?: Advice;
  readonly buttons: readonly CommandOffer[];
}

/** A guest that is down comes first, then one without protection, and the disks last. The card is edited after each. */
function chooseStep(node: string, work: Work, scene: LeftToDoScene): Step {
  const [waiting, ...later] = work.goingBack.map(({ aside }) => aside);
  if (waiting) {
    const advice = goBackAdvice(waiting);
    return { advice, buttons: [advice.command, ...later.map(goBackOffer)] };
  }
  const [resume, ...laterResumes] = work.resumable.map(resumeHaOffer);
  if (resume) {
    const says = cardText`let HA manage ${resume.options['vmid'] ?? ''} again: ${asText(resume)}`;
    return { advice: { id: 'resume-ha', says, needs: [] }, buttons: [asNextStep(resume), ...laterResumes] };
  }
  if (work.deletable.length > 0) return stepToDelete(node, work, scene);
  if (work.inDoubt.length > 0) {
    const says = cardText`find out whether ${guestList(guestsOf(work.inDoubt))} ran after the restore. If not, go back to the old disks.`;
    return {
      advice: { id: 'check-restored', says, needs: [] },
      buttons: work.inDoubt.map(({ aside }) => goBackOffer(aside)),
    };
  }
  if (work.withDisks.length === 0) return { buttons: [] };
  const says = 'copy what you need from the old disks. Bascule keeps them until you delete them by name.';
  return { advice: { id: 'delete-kept-disks', says, needs: [node] }, buttons: fileButtons(work) };
}

const fileButtons = ({ goneOn }: Work): readonly CommandOffer[] =>
  goneOn.filter(hasReadableFiles).slice(0, 1).map(fileOffer).map(asNextStep);

function stepToDelete(node: string, work: Work, { freeingNodes, zone }: LeftToDoScene): Step {
  const { deletable, withDisks } = work;
  const inChat = freeingNodes.includes(node) ? deletable.map(({ aside }) => deleteOffer(aside)) : [];
  const hasChanges = withDisks.some(({ disks }) => !disks.every(hasNothingOfItsOwn));
  const which = deletable.length < withDisks.length ? cardText`those of ${guestList(guestsOf(deletable))}` : 'them';
  const when = hasChanges ? 'copy what you need from the old disks, then' : 'when you no longer want the old disks,';
  const how = inChat[0] ? cardText`: ${asText(inChat[0])}` : ` as root on ${node}.`;
  const says = cardText`${when} delete ${which}${how}`;
  const shell = deletable.flatMap((kept) => rootLines(kept, zone));
  const toCopy = hasChanges ? fileButtons(work) : [];
  return {
    advice: { id: 'delete-kept-disks', says, needs: [node], shell, isShellInDetails: true },
    buttons: [...toCopy, ...(toCopy.length > 0 || work.isAway ? inChat.map(folded) : inChat)],
  };
}
