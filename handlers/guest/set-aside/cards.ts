import type { CardText, CommandOffer } from '../../../src/core/chat/card.ts';
import type { CardWithOffers, PlanPreview } from '../../../src/core/commands/command.ts';
import { setAsideLine } from '../../../src/core/operations/guest/set-aside.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { inDetails } from '../../../src/core/text/folded.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import type { OnwardWay, SetAsideIntent } from './intent.ts';

/** These cards are posted, so they say "the other cluster". Only their buttons and commands know its name. */

type AsidePlan = Plan<SetAsideIntent>;

const guestOfPlan = ({ intent: { node, type }, target }: AsidePlan) => ({
  node,
  type,
  vmid: Number(target.id),
  name: target.name,
});

const WHAT_KEEPS_IT_OFF = {
  bot: 'Its configuration is set aside, so that it neither boots nor is backed up here. Its disks and its number are kept.',
  root: 'Its start at boot is switched off. Backup jobs still take it, until root types the line that the result has.',
  'second-request':
    'Its start at boot is switched off. Backup jobs still take it, until you set it aside with the button of the result.',
} as const;

export function previewSetAside(plan: AsidePlan): PlanPreview {
  const { asideBy, onward, storage, wasRunning } = plan.intent;
  const lines = [
    ...(storage ? [`The guest is backed up to ${storage} once it is off.`] : []),
    WHAT_KEEPS_IT_OFF[asideBy],
  ];
  if (onward?.way === 'overwrite')
    lines.push('An older copy has its number in the other cluster. Set that aside first to spare an overwrite.');
  const goesOffline = wasRunning && onward?.way !== 'fetch';
  const dangers = dangersOf(
    'interrupts',
    goesOffline ? ['The guest is offline until it runs in the other cluster.'] : [],
  );
  return previewCard(plan, lines, { dangers, states: { aside: true, backup: storage !== undefined } });
}

export function olderCopyOffers(plans: readonly AsidePlan[]): readonly CommandOffer[] {
  return offersFor(plans, 'overwrite', (vmids, cluster) => [
    {
      label: 'Set the older copies aside first',
      command: 'shutdown',
      options: { vmid: vmids, aside: 'yes', cluster },
      plansSlowly: true,
    },
  ]);
}

export function setAsideResult(plan: AsidePlan, run: RunRecord): CardWithOffers {
  const { asideBy, node, storage } = plan.intent;
  const { lines = [], offers } = resultOfSetAsides([plan]);
  const label = guestLabel(guestOfPlan(plan));
  if (asideBy !== 'bot') {
    const card = resultCard(`${label} is off, but NOT set aside yet`, run, lines);
    return {
      ...card,
      tone: 'warning',
      offers,
      ...(asideBy === 'root' && { code: [setAsideLine([guestOfPlan(plan)])] }),
    };
  }
  return { ...resultCard(`${label} is ${storage ? 'backed up and ' : ''}set aside on ${node}`, run, lines), offers };
}

export function resultOfSetAsides(plans: readonly AsidePlan[]): CardWithOffers {
  const lines: CardText[] = [];
  const kept = plans.find(({ intent }) => intent.asideBy === 'bot');
  if (kept) {
    const back = commandText('recover', { vmid: kept.target.id, target: kept.intent.node, cluster: kept.cluster });
    const wayBack = cardText`To take a guest back as it is: ${back}`;
    const goesOn = plans.some(({ intent }) => intent.onward || intent.asideBy !== 'bot');
    if (goesOn) lines.push('The disks are kept.', inDetails(wayBack));
    else lines.push(cardText`The disks are kept. ${wayBack}`);
  }
  const step = lines.length;
  const forRoot = new Set(plans.filter(({ intent }) => intent.asideBy === 'root').map(({ intent }) => intent.node));
  if (forRoot.size > 0)
    lines.push(
      `Next: type what stands below as root on ${[...forRoot].join(' or ')}. Until then, each job still backs up the stopped copy.`,
    );
  const unfinished = plans.filter(({ intent }) => intent.asideBy === 'second-request');
  if (unfinished.length > 0)
    lines.push('Next: finish setting aside, with the button. Until then, each job still backs up the stopped copy.');
  const goes = (way: OnwardWay['way']) => plans.some(({ intent }) => intent.onward?.way === way);
  if (goes('restore') || goes('overwrite')) lines.push('Next: restore in the other cluster.');
  if (goes('overwrite'))
    lines.push('If an older copy is still there, that is an overwrite, whose plan has a button for the newer backup.');
  if (goes('fetch')) lines.push('The other cluster has the current copy. The button moves it here, whenever you want.');
  // What is not set aside yet comes first. The way on keeps its button, and has its words in Details.
  const mustFinish = forRoot.size > 0 || unfinished.length > 0;
  const onward = onwardOffers(plans).map((offer) => (mustFinish ? { ...offer, style: undefined } : offer));
  const offers = [...finishOffers(unfinished), ...onward];
  const shown = lines.map((line, n) => (mustFinish && n > step ? inDetails(line) : line));
  // A large backup may end while nobody looks, and the buttons last only an hour.
  const commands = offers.map(({ command, label, options }, n) => {
    const line = cardText`${label}: ${commandText(command, options)}`;
    return n === 0 && forRoot.size === 0 ? line : inDetails(line);
  });
  return { title: '', tone: 'good', lines: [...shown, ...commands], offers };
}

function finishOffers(plans: readonly AsidePlan[]): readonly CommandOffer[] {
  const [first] = plans;
  if (!first) return [];
  const options = { vmid: plans.map(({ target }) => target.id).join(), aside: 'yes', cluster: first.cluster };
  return [{ label: 'Finish setting aside', style: 'primary', command: 'shutdown', options, plansSlowly: true }];
}

function onwardOffers(plans: readonly AsidePlan[]): readonly CommandOffer[] {
  const orderOf = ({ intent }: AsidePlan) => intent.startOrder ?? Number.MAX_SAFE_INTEGER;
  const inOrder = plans.toSorted((a, b) => orderOf(a) - orderOf(b));
  const ran = inOrder.filter(({ intent }) => intent.wasRunning);
  const wereOff = inOrder.filter(({ intent }) => !intent.wasRunning);
  const restore = (label: string, vmid: string, cluster: string, start: string): CommandOffer => ({
    label,
    command: 'restore',
    options: { vmid, overwrite: 'yes', start, cluster },
    plansSlowly: true,
  });
  // A list takes only free numbers.
  const overwrites = inOrder.flatMap(({ intent: { onward, wasRunning }, target: { id } }) =>
    onward?.way === 'overwrite' ? restore(`Overwrite ${id} there`, id, onward.cluster, wasRunning ? 'yes' : 'no') : [],
  );
  return [
    ...offersFor(ran, 'restore', (vmids, cluster, what) => [
      { ...restore(`Restore and start ${what} there`, vmids, cluster, 'yes'), style: 'primary' },
    ]),
    ...offersFor(wereOff, 'restore', (vmids, cluster, what) => [
      restore(`Restore ${what} there`, vmids, cluster, 'no'),
    ]),
    ...offersFor(inOrder, 'fetch', (vmid, cluster, what) => [
      {
        label: `Move ${what} here`,
        command: 'shutdown',
        options: { vmid, backup: 'yes', aside: 'yes', cluster },
        plansSlowly: true,
      },
    ]),
    ...overwrites,
  ];
}

/** Makes the buttons for the guests that go this way, once for each cluster. */
function offersFor(
  plans: readonly AsidePlan[],
  way: OnwardWay['way'],
  make: (vmids: string, cluster: string, what: string) => readonly CommandOffer[],
): readonly CommandOffer[] {
  const going = plans.flatMap(({ intent: { onward }, target }) =>
    onward?.way === way ? { ...onward, ...target } : [],
  );
  return [...Map.groupBy(going, ({ cluster }) => cluster)].flatMap(([cluster, guests]) => {
    const vmids = guests.map(({ id }) => id).join();
    return make(vmids, cluster, guests.length === 1 ? vmids : countOf(guests.length, 'guest'));
  });
}
