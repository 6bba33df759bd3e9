import { cachePerObject } from '../../src/core/basics/cache-per-object.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { changesForCheck } from '../../src/core/changes/checked-plan.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import type { Guest, NetworkCard } from '../../src/core/cluster/cluster.ts';
import { haIsStarting, haServiceFor } from '../../src/core/ha/ha.ts';
import { describeAddressClash } from '../../src/core/network/address-clash.ts';
import { addressesOfCard, areOnSameNetwork, connectedCards } from '../../src/core/network/network-cards.ts';
import { lineageOf } from '../../src/core/pve/copy-notes.ts';
import { capitalize, countOf } from '../../src/core/text/format.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { mayHoldLease, type NetworkedGuest } from '../guest/guest-networks.ts';
import { setupOfLostGuest } from '../guest/recover/guest-config.ts';
import { readLeasedAddresses } from '../guest/taken-addresses.ts';
import { makesHaStart } from './changes/ha-state.ts';
import { readNeighbours } from './network/neighbours.ts';
import { readStartingGuest, type StartingGuest } from './network/starting-guest.ts';

/** At most this many other guests are read one by one, since a start is routine and each costs its node a question. */
const MOST_GUESTS_READ = 200;

/** Two guests with one address take each other's traffic. So the start of the second one is no routine. */
export const sameAddressCheck = defineCheck({
  name: 'same-address',
  kinds: ['start', 'stop', 'ha', 'configure', 'create', 'replace', 'rollback', 'recover'],
  concerns(change) {
    // A reboot takes up what is pending.
    if (change.kind === 'stop') return change.how === 'reboot';
    if (change.kind === 'configure')
      return (
        change.values['onboot'] === '1' || Object.keys(change.values).some((key) => /^(net|ipconfig)\d+$/.test(key))
      );
    return change.kind !== 'ha' || makesHaStart(change);
  },
  async inspect(changes, context) {
    const byGuest = [...Map.groupBy(changes, ({ vmid }) => vmid).values()];
    const answers = await mapWithLimit(byGuest, (ofGuest) => attempt(() => readStartingGuest(ofGuest, context)));
    const startingGuests = answers
      .flatMap((answer) => answerOf(answer) ?? [])
      .filter((starting) => connectedCards(starting).length > 0);
    const unknown = answers.filter((answer) => 'failed' in answer).length;
    if (startingGuests.length === 0) return { observations: notComparedFacts(unknown) };
    const { read, unreadable, skipped } = await readNeighbours(
      await likeliestFirst(startingGuests, context),
      MOST_GUESTS_READ,
      context,
    );
    const fixedCards = startingGuests.flatMap(connectedCards).filter((card) => addressesOfCard(card).length > 0);
    const withLeaseNearby = read.filter((guest) =>
      mayHoldLease({ ...guest, networks: nearbyCards(guest, fixedCards) }),
    );
    const leasesLeftOut = new Set(withLeaseNearby.slice(MOST_GUESTS_READ));
    const others = await mapWithLimit(read, async (guest) => {
      const leased = leasesLeftOut.has(guest) ? undefined : await readLeasedCards(guest, fixedCards, context);
      if (!leased) leasesLeftOut.add(guest);
      return { ...guest, guest, networks: [...guest.networks, ...(leased ?? [])] };
    });
    const inPlan = [...startingGuests, ...(await readRecoveredAlongside(context))];
    const found = await mapWithLimit(startingGuests, async (starting) => {
      const dangers = [
        ...(await clashLines(starting, others, inPlan, context)),
        ...unreadOriginalLines(starting, unreadable, context),
      ];
      if (dangers.length === 0) return [];
      return [{ guest: starting.guest, says: [...dangers, ...rebootLines(starting, context), HARM].join(' ') }];
    });
    // What was approved as no routine stays so, and a node that falls silent or answers again changes no plan.
    const dangers = [...found.flat().map(({ guest }) => guest), ...approvedDangers(context)];
    const noRoutine = startingGuests.filter(({ guest }) => dangers.some(({ vmid }) => vmid === guest.vmid));
    // Nothing runs on a node that the plan has proved to be off. Any other may only be cut off.
    const mayRun = unreadable.filter(({ node }) => !context.plan.steps.some(({ whileOff }) => whileOff?.node === node));
    return {
      risks: found.flat().map(({ guest, says }) => ({ code: 'same-address', says, vmid: guest.vmid })),
      actions: noRoutine.map(({ guest }) => ({ action: START_ACTION[guest.type], risk: 'disruptive', guest })),
      observations: notComparedFacts(unknown + mayRun.length + skipped + leasesLeftOut.size),
    };
  },
});

const sharedBy = cachePerObject((_change: object): { read?: Promise<StartingGuest | undefined> } => ({}));

/** The other guests of a joint recovery cannot be read on their node. Each is read once, where it will start. */
async function readRecoveredAlongside({ everything, joint, nodes, plan }: CheckContext) {
  const changes = (await joint?.changes)?.filter((change) => change.kind === 'recover') ?? [];
  const others = changes.filter(({ vmid }) => vmid !== plan.target.vmid);
  const read = async ({ from, target, vmid }: (typeof others)[number]) => {
    const guest = (await everything.guests()).find((one) => one.vmid === vmid);
    const lost = guest && (await nodes.lostGuest(target, { vmid, type: guest.type, from }));
    return lost && { ...setupOfLostGuest(lost), guest, copyOf: undefined };
  };
  return (await Promise.all(others.map((one) => (sharedBy(one).read ??= read(one))))).flatMap((found) => found ?? []);
}

const approvedDangers = ({ previous }: CheckContext) =>
  previous?.risks.filter(({ code }) => code === 'same-address') ?? [];

export const START_ACTION = { lxc: 'ct.start', qemu: 'vm.start' } as const;
const HARM = 'While both run, they take each other’s traffic.';

const nearbyCards = ({ networks }: NetworkedGuest, fixedCards: readonly NetworkCard[]): readonly NetworkCard[] =>
  networks.filter((card) => fixedCards.some((fixed) => areOnSameNetwork(card, fixed)));

/** A fixed address also clashes with one that a container got by DHCP. So each lease counts as one more card. */
async function readLeasedCards(
  guest: NetworkedGuest,
  fixedCards: readonly NetworkCard[],
  { everything }: CheckContext,
): Promise<readonly NetworkCard[] | undefined> {
  const readLeases = async (card: NetworkCard) =>
    (await readLeasedAddresses(guest, everything, [card])).map((ip) => ({ ...card, ip }));
  return answerOf(await attempt(() => Promise.all(nearbyCards(guest, fixedCards).map(readLeases))))?.flat();
}

/** Sorts the other guests by how likely they are to clash. A copy is called as its original is, with something added. */
async function likeliestFirst(
  startingGuests: readonly StartingGuest[],
  { everything }: CheckContext,
): Promise<readonly Guest[]> {
  const stem = ({ name }: Guest) => name.toLowerCase().replace(/[-.][^-.]*$/, '');
  const originals = new Set(startingGuests.map(({ copyOf }) => copyOf));
  const ownGuests = startingGuests.map(({ guest }) => guest);
  const [vmids, nodes] = [new Set(ownGuests.map(({ vmid }) => vmid)), new Set(ownGuests.map(({ node }) => node))];
  const names = new Set(ownGuests.map(({ name }) => name.toLowerCase()));
  const stems = new Set(ownGuests.map(stem));
  const rank = (guest: Guest): number => {
    if (originals.has(guest.vmid) || names.has(stem(guest))) return 0;
    if (stems.has(stem(guest))) return 1;
    return nodes.has(guest.node) ? 2 : 3;
  };
  const ranked = Map.groupBy(
    (await everything.guests()).filter(({ vmid }) => !vmids.has(vmid)),
    rank,
  );
  return [0, 1, 2, 3].flatMap((level) => ranked.get(level) ?? []);
}

const IN_THIS_PLAN = 'is part of this plan too';

/** Returns one sentence for each guest that has the same address, and runs or will run. */
async function clashLines(
  starting: StartingGuest,
  others: readonly StartingGuest[],
  startingGuests: readonly StartingGuest[],
  context: CheckContext,
): Promise<readonly string[]> {
  const sentences = [...others, ...startingGuests].map(async (other) => {
    if (other === starting || !describeAddressClash(starting, other)) return [];
    const detail =
      !startingGuests.includes(other) && answerOf(await attempt(() => context.everything.guestDetail(other.guest)));
    const shared = describeAddressClash(
      starting,
      detail ? { ...other, lineage: lineageOf(detail.name, detail) } : other,
    );
    if (!shared) return [];
    const state = startingGuests.includes(other) ? IN_THIS_PLAN : await whyItRuns(other, context);
    if (!state) return [];
    const sentence = ({ guest }: StartingGuest, clash: string, second: StartingGuest) =>
      `Address conflict: ${capitalize(context.label(guest))} ${clash} ${context.label(second.guest)}, which ${state}.`;
    // Two guests of one plan word their conflict alike, so that its card says it once.
    const isSecond = state === IN_THIS_PLAN && other.guest.vmid < starting.guest.vmid;
    const reverse = isSecond && describeAddressClash(other, starting);
    return [reverse ? sentence(other, reverse, starting) : sentence(starting, shared, other)];
  });
  return (await Promise.all(sentences)).flat();
}

async function whyItRuns({ guest, onboot }: StartingGuest, context: CheckContext): Promise<string | undefined> {
  const { everything } = context;
  // The list of the cluster is up to ten seconds old, and the two may be started one after the other.
  const [detail, services, plans] = await Promise.all([
    attempt(() => everything.guestDetail(guest)),
    everything.haServices(),
    context.underWay(),
  ]);
  if ((answerOf(detail) ?? guest).status !== 'stopped') return 'runs';
  if (haIsStarting(haServiceFor(guest, services))) return 'HA starts';
  if (onboot) return 'starts at boot';
  const starts = plans.flatMap(changesOfPlan).filter((change) => change.kind === 'start' || makesHaStart(change));
  if (starts.some((change) => 'vmid' in change && change.vmid === guest.vmid)) return 'another run starts';
  const alongside = changesForCheck(sameAddressCheck, (await context.joint?.changes) ?? []);
  if (alongside.some((change) => 'vmid' in change && change.vmid === guest.vmid)) return IN_THIS_PLAN;
  return undefined;
}

/** A copy is often started just because the node of its original is away. That may still run, or come back. */
function unreadOriginalLines(
  starting: StartingGuest,
  unreadable: readonly Guest[],
  { label }: CheckContext,
): readonly string[] {
  const original = unreadable.find(({ vmid }) => vmid === starting.copyOf);
  if (!original) return [];
  const isSame = !original.name || starting.lineage?.names.includes(original.name);
  return [
    `${capitalize(label(starting.guest))} may have the same address as ${isSame ? 'its original, ' : ''}${label(original)}, which cannot be read.`,
  ];
}

/** Nobody asked for its start, so people would not know why it is named. */
function rebootLines({ guest }: StartingGuest, { changes, label }: CheckContext): readonly string[] {
  const boots = changes.some((change) => change.kind === 'node-off' && change.reboot && change.node === guest.node);
  if (!boots) return [];
  return [`${guest.node} starts ${label(guest)} when it boots.`];
}

function notComparedFacts(guests: number): readonly Fact[] {
  if (guests === 0) return [];
  return [
    {
      label: 'Addresses not compared',
      value: `${countOf(guests, 'guest')}, whose settings were not read`,
      stands: 'among-dangers',
    },
  ];
}
