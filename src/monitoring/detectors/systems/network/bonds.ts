import type { Table } from '../../../../core/card.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { type Fact, type Findings, type NetworkMemory, nodesOf } from './memory.ts';

/** Whether each bond has all its legs, and a switch that agrees. */

type Bond = Fact<'bonds'> & { readonly node: string; readonly at: number; readonly isOvs: boolean };

export const bondsOf = (memory: NetworkMemory, scene: Scene): Bond[] =>
  [memory.bonds, memory.ovsbonds].flatMap((readings) =>
    lastGood(readings, scene).flatMap(({ facts, ...seen }) =>
      facts.map((bond) => ({ ...bond, ...seen, isOvs: readings === memory.ovsbonds })),
    ),
  );

export const bondKey = (node: string, name: string): string => `network/${node}/${name}`;

const legsIn = ({ legs }: Bond, state: string) => legs.filter((leg) => leg.state === state).map(({ name }) => name);
const isWell = (bond: Bond) => bond.carries && legsIn(bond, 'up').length === bond.legs.length;

export function judgeBonds(bonds: readonly Bond[]): Findings {
  const built = Map.groupBy(
    bonds,
    ({ name, mode, lacp, legs }) =>
      `${name} (${mode}${lacp ? ', LACP' : ''}; ${legs.map((leg) => leg.name).join(', ')})`,
  );
  const unwell = bonds.filter((bond) => !isWell(bond));
  const isOneNode = nodesOf(unwell).length === 1;
  return {
    troubles: unwell.map((bond) => ({ ...troubleOf(bond), facts: { local: isOneNode && bond.carries } })),
    lines: bonds.length > 0 ? [`Bonds with all legs: ${bonds.filter(isWell).length} of ${bonds.length}.`] : [],
    advice: bonds.flatMap(adviceOf),
    recovery: [...built].map(([how, same]) => `Bond ${how} on ${someOf(nodesOf(same), 6)}.`),
  };
}

function troubleOf(bond: Bond): Findings['troubles'][number] {
  const { node, name, carries, isOvs } = bond;
  const subject = `${name} on ${node}`;
  const down = legsIn(bond, 'down').join(', ');
  const refused = legsIn(bond, 'refused').join(', ');
  const limps = down ? 'Bond leg DOWN' : 'LACP NOT agreed';
  return {
    key: bondKey(node, name),
    severity: carries ? 'warning' : 'critical',
    brief: carries ? limps : 'Bond DOWN',
    title: carries ? `${limps}: ${down || refused} of ${subject}` : `Bond DOWN: ${subject}`,
    means: [
      meaningOf(bond),
      ...(down && !carries ? [`No link: ${down}.`] : []),
      ...(refused ? [`The link is up, but the switch does not take ${refused} into the bond.`] : []),
    ],
    next: down
      ? `check the cable and the switch port of ${down}.`
      : `check that the switch has the ports of ${name} in one active LACP group.`,
    commands: [isOvs ? 'ovs-appctl bond/show' : 'cat /proc/net/bonding/*'],
    nodes: [node],
    seenAt: bond.at,
    after: carries ? 300 : 30,
    subject,
    over: `${subject} has all its legs again`,
    nature: 'wire',
  };
}

function meaningOf(bond: Bond): string {
  const up = legsIn(bond, 'up').length;
  if (!bond.carries) return 'Guests and storage that use this bond have no network.';
  if (up === 0) return 'The node sends over one leg without LACP. The switch may drop that traffic.';
  const works = `Traffic still flows over ${up} of ${count(bond.legs.length, 'leg')}.`;
  return up === 1 ? `${works} If that one fails too, the bond is down.` : works;
}

function adviceOf({ node, name, mode, lacp, legs }: Bond) {
  const key = bondKey(node, name);
  if (legs.length === 1)
    return [{ key: `${key}/legs`, says: `${name} on ${node} has only one leg.`, next: 'add a second leg.' }];
  if (mode !== 'balance-tcp' || lacp) return [];
  const says = `${name} on ${node} uses balance-tcp without LACP: the switch may drop its traffic.`;
  return [{ key: `${key}/lacp`, says, next: 'set lacp=active on the bond, and LACP on the switch.' }];
}

export const bondTable = (bonds: readonly Bond[]): Table => ({
  columns: ['Node', 'Bond', 'Legs', 'State'],
  rows: bonds
    .toSorted((a, b) => Number(isWell(a)) - Number(isWell(b)))
    .map((bond) => [bond.node, bond.name, `${legsIn(bond, 'up').length} of ${bond.legs.length}`, stateOf(bond)]),
});

/** A phone shows it without its heading. */
function stateOf(bond: Bond): string {
  if (!bond.carries) return 'DOWN';
  if (legsIn(bond, 'down').length > 0) return 'leg DOWN';
  if (!isWell(bond)) return 'LACP NOT agreed';
  return bond.lacp ? 'OK, LACP' : 'OK, no LACP';
}
