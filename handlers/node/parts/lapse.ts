import type { Guest } from '../../../src/core/cluster.ts';
import type { Lapse, LapseContext } from '../../../src/core/command.ts';
import { needsOf } from '../../../src/core/pve/node-leaves.ts';
import { stillThere, whyStillThere } from '../../../src/core/pve/still-there.ts';
import { guestNames, type Named } from '../../parts/guest-names.ts';
import { attempt } from '../../parts/guests.ts';
import { returnOffer } from './drained.ts';

/** Reasons of a lapse. Those that lie with the other nodes have the codes of `needsOf`. */
const isThere = ({ vmid }: Guest): string => `guest:${vmid}`;
const WENT_OFF = 'off';

/** Why a node that was called empty may not go off now. */
export async function mustStayOn(node: string, context: LapseContext): Promise<Lapse | undefined> {
  const { everything, reader } = context;
  const [nodes, guests, services, membership, named] = await Promise.all([
    everything.nodes(),
    everything.guests(),
    everything.haServices(),
    everything.membership(),
    guestNames(reader),
  ]);
  const listed = guests.filter((guest) => guest.node === node);
  const isOff = membership.quorate && !nodes.some(({ name, online }) => name === node && online);
  if (isOff) return whileOff(node, listed, named, context.before);
  const [own, ceph] = await Promise.all([attempt(() => everything.guestsOf(node)), attempt(() => everything.ceph())]);
  // For some seconds after its node has booted, the state of a guest is not known.
  const here = ('value' in own ? own.value : listed).filter(({ status }) => status !== 'unknown');
  const there = stillThere(here, services);
  const needs = [
    ...needsOf(node, { nodes, membership, ceph: 'value' in ceph ? ceph.value : undefined }),
    ...('failed' in ceph ? [{ code: 'ceph', why: 'The state of Ceph cannot be read' }] : []),
  ];
  if (there.length + needs.length === 0) return undefined;
  const next = there.length > 0 ? `empty it again: {root}node drain ${node}` : 'leave it on until that is fixed';
  return {
    reasons: [...there.map(({ guest }) => isThere(guest)), ...needs.map(({ code }) => code)],
    card: {
      title: `Must NOT go off: ${node}, which was emptied before`,
      tone: 'bad',
      lines: [
        ...[...whyStillThere(node, there, named), ...needs.map(({ why }) => why)].map((why) => `${why}.`),
        `Next: ${next}`,
      ],
      offers: [returnOffer(node)],
    },
    resolved: `Resolved: what kept ${node} from going off`,
  };
}

/** Its absence may be silenced, and then nobody would hear of the guests that went down with it. */
function whileOff(node: string, listed: readonly Guest[], named: Named, before: Lapse | undefined): Lapse | undefined {
  const down = listed.filter((guest) => before?.reasons.includes(isThere(guest)));
  if (down.length === 0) return before?.reasons.includes(WENT_OFF) ? undefined : before;
  return {
    reasons: [WENT_OFF, ...down.map(isThere)],
    card: {
      title: `Guests DOWN with ${node}, which was emptied before`,
      tone: 'bad',
      lines: [`${node} is unreachable, and was still in use by ${named(down)}.`, `Next: switch ${node} on again`],
    },
    resolved: `Resolved: guests that were down with ${node}`,
  };
}
