import type { Fact } from '../../src/core/card.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { changesOf } from '../../src/core/changes/of-step.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { haIsStarting, haServiceFor } from '../../src/core/ha.ts';
import { fewAtOnce } from '../../src/core/slices.ts';
import { count, sentence } from '../../src/core/text/format.ts';
import { attempt } from '../parts/guests.ts';
import { originalOf } from '../parts/restore/copy-mark.ts';
import { connected } from './parts/cards.ts';
import { clashOf } from './parts/clash.ts';
import { type ComingUp, comingUp } from './parts/coming-up.ts';
import { readNeighbours } from './parts/neighbours.ts';
import { haStarts } from './parts/starts.ts';

/** So many other guests are read at most, since a start is routine and each costs its node a question. */
const MOST = 200;

/** Two guests with one address take each other's traffic. So the start of the second one is no routine. */
export const sameAddress = defineCheck({
  name: 'same-address',
  kinds: ['start', 'stop', 'ha', 'configure', 'create', 'replace', 'rollback', 'recover'],
  concerns(change) {
    // A reboot takes up what is pending.
    if (change.kind === 'stop') return change.how === 'reboot';
    if (change.kind === 'configure') return change.values['onboot'] === '1';
    return change.kind !== 'ha' || haStarts(change);
  },
  async look(changes, context) {
    const byGuest = [...Map.groupBy(changes, ({ vmid }) => vmid).values()];
    const answers = await fewAtOnce(byGuest, (own) => attempt(() => comingUp(own, context)));
    const coming = answers
      .flatMap((answer) => ('value' in answer && answer.value) || [])
      .filter((one) => connected(one).length > 0);
    const unknown = answers.filter((answer) => 'failed' in answer).length;
    if (coming.length === 0) return { observations: notCompared(unknown) };
    const { read, unreadable, skipped } = await readNeighbours(await likeliestFirst(coming, context), MOST, context);
    const others = read.map((guest) => ({ ...guest, guest }));
    const found = await fewAtOnce(coming, async (one) => {
      const dangers = [...(await clashes(one, others, coming, context)), ...withLostOriginal(one, unreadable, context)];
      if (dangers.length === 0) return [];
      return [{ guest: one.guest, says: [...dangers, ...startedByReboot(one, context), HARM].join(' ') }];
    });
    return {
      risks: found.flat().map(({ guest, says }) => ({ code: 'same-address', says, vmid: guest.vmid })),
      actions: found.flat().map(({ guest }) => ({ action: START[guest.type], risk: 'disruptive', guest })),
      observations: notCompared(unknown + unreadable.length + skipped),
    };
  },
});

const START = { lxc: 'ct.start', qemu: 'vm.start' } as const;
const HARM = 'While both run, they take each other’s traffic.';

/** A copy is called as its original is, with something added. */
async function likeliestFirst(coming: readonly ComingUp[], { everything }: CheckContext): Promise<readonly Guest[]> {
  const stem = ({ name }: Guest) => name.toLowerCase().replace(/[-.][^-.]*$/, '');
  const originals = new Set(coming.map(({ description }) => originalOf(description)?.vmid));
  const own = coming.map(({ guest }) => guest);
  const [vmids, nodes] = [new Set(own.map(({ vmid }) => vmid)), new Set(own.map(({ node }) => node))];
  const names = new Set(own.map(({ name }) => name.toLowerCase()));
  const stems = new Set(own.map(stem));
  const rank = (guest: Guest): number => {
    if (originals.has(guest.vmid) || names.has(stem(guest))) return 0;
    if (stems.has(stem(guest))) return 1;
    return nodes.has(guest.node) ? 2 : 3;
  };
  const ranked = Map.groupBy(
    (await everything.guests()).filter(({ vmid }) => !vmids.has(vmid)),
    rank,
  );
  return [0, 1, 2, 3].flatMap((at) => ranked.get(at) ?? []);
}

/** One sentence for each guest that has the same address, and runs or will run. */
async function clashes(
  one: ComingUp,
  others: readonly ComingUp[],
  coming: readonly ComingUp[],
  context: CheckContext,
): Promise<readonly string[]> {
  const sentences = [...others, ...coming].map(async (other) => {
    const shared = other === one ? undefined : clashOf(one, other);
    if (!shared) return [];
    const state = coming.includes(other) ? 'is part of this plan too' : await whyItRuns(other, context);
    if (!state) return [];
    const [own, theirs] = [sentence(context.label(one.guest)), context.label(other.guest)];
    return [`SAME ADDRESS: ${own} ${shared} ${theirs}, which ${state}.`];
  });
  return (await Promise.all(sentences)).flat();
}

async function whyItRuns({ guest, onboot }: ComingUp, context: CheckContext): Promise<string | undefined> {
  const { everything } = context;
  // The list of the cluster is up to ten seconds old, and the two may be started one after the other.
  const [now, services, plans] = await Promise.all([
    attempt(() => everything.guestDetail(guest)),
    everything.haServices(),
    context.underWay(),
  ]);
  if (('value' in now ? now.value : guest).status !== 'stopped') return 'runs';
  if (haIsStarting(haServiceFor(guest, services))) return 'HA starts';
  if (onboot) return 'starts at boot';
  const starts = plans.flatMap(changesOf).filter((change) => change.kind === 'start' || haStarts(change));
  return starts.some((change) => 'vmid' in change && change.vmid === guest.vmid) ? 'another run starts' : undefined;
}

/** A copy is often started just because the node of its original is away. That may still run, or come back. */
function withLostOriginal(one: ComingUp, unreadable: readonly Guest[], { label }: CheckContext): readonly string[] {
  const original = unreadable.find(({ vmid }) => vmid === originalOf(one.description)?.vmid);
  if (!original) return [];
  return [
    `${sentence(label(one.guest))} may have the SAME ADDRESS as its original, ${label(original)}, which cannot be read.`,
  ];
}

/** Nobody asked for its start, so people would not know why it is named. */
function startedByReboot({ guest }: ComingUp, { changes, label }: CheckContext): readonly string[] {
  const boots = changes.some((change) => change.kind === 'node-off' && change.reboot && change.node === guest.node);
  return boots ? [`${guest.node} starts ${label(guest)} when it boots.`] : [];
}

const notCompared = (guests: number): readonly Fact[] =>
  guests === 0
    ? []
    : [{ label: 'Addresses not compared', value: `${count(guests, 'guest')}, whose settings were not read` }];
