import type { Table } from '../../../../core/card.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Concerned } from '../concerned.ts';
import { lastGood } from '../readings.ts';
import type { Scene } from '../system.ts';
import { eachCardOnce } from './card-names.ts';
import { type Fact, type Findings, type NetworkMemory, nodesOf } from './memory.ts';

/** Whether each bond has all its legs, and a switch that agrees. */

type Bond = Fact<'bonds'> & { readonly node: string; readonly at: number; readonly isOvs: boolean };

export const bondsOf = (memory: NetworkMemory, scene: Scene): Bond[] =>
  [memory.bonds, memory.ovsbonds].flatMap((readings) =>
    lastGood(readings, scene).flatMap(({ facts, ...seen }) =>
      facts.map((bond) => ({
        ...bond,
        ...seen,
        legs: eachCardOnce(bond.legs, memory.cards?.[seen.node]),
        isOvs: readings === memory.ovsbonds,
      })),
    ),
  );

const bondKey = (node: string, name: string): string => `network/${node}/${name}`;

const legsIn = ({ legs }: Bond, state: string) => legs.filter((leg) => leg.state === state).map(({ name }) => name);
const isWell = (bond: Bond) => bond.carries && legsIn(bond, 'up').length === bond.legs.length;

export function judgeBonds(bonds: readonly Bond[], concerned: Concerned): Findings {
  const built = Map.groupBy(
    bonds,
    ({ name, mode, lacp, legs }) =>
      `${name} (${mode}${lacp ? ', LACP' : ''}; ${legs.map((leg) => leg.name).join(', ')})`,
  );
  const unwell = bonds.filter((bond) => !isWell(bond));
  const isOneNode = nodesOf(unwell).length === 1;
  const whole = bonds.filter((bond) => isWell(bond) && !bond.unsensed);
  const unsensed = bonds.filter((bond) => bond.unsensed);
  return {
    proves: (key, legs) =>
      whole.some((bond) => bondKey(bond.node, bond.name) === key && lacking(bond, legs).length === 0),
    ended: Object.fromEntries(whole.flatMap((bond) => shrunk(bond, concerned))),
    unknown: unsensed.map(({ name, node }) => `Legs of ${name} on ${node}: the bond does not check them (miimon 0)`),
    troubles: unwell.map((bond) => ({ ...troubleOf(bond), facts: { local: isOneNode && bond.carries } })),
    lines: bonds.length > 0 ? [`Bonds with all legs: ${whole.length} of ${bonds.length}.`] : [],
    advice: bonds.flatMap(adviceOf),
    recovery: [...built].map(([how, same]) => `Bond ${how} on ${someOf(nodesOf(same), 6)}.`),
  };
}

const lacking = (bond: Bond, legs: readonly string[]) => legs.filter((leg) => !legsIn(bond, 'up').includes(leg));

/** A bond also has all its legs when the dead one was taken out of it. */
function shrunk(bond: Bond, concerned: Concerned): [string, string][] {
  const key = bondKey(bond.node, bond.name);
  const gone = lacking(bond, concerned[key] ?? []);
  return gone.length > 0 ? [[key, `${gone.join(', ')} in ${bond.name} on ${bond.node}; its other legs work`]] : [];
}

const isOnStandby = ({ legs }: Bond) => legs.every(({ state, standby }) => state === 'up' || standby);

function briefOf(bond: Bond): string {
  if (!bond.carries) return 'Bond DOWN';
  if (legsIn(bond, 'down').length > 0) return 'Bond leg DOWN';
  return isOnStandby(bond) ? 'LACP leg on STANDBY' : 'LACP NOT agreed';
}

function troubleOf(bond: Bond): Findings['troubles'][number] {
  const { node, name, carries } = bond;
  const subject = `${name} on ${node}`;
  const down = legsIn(bond, 'down').join(', ');
  const brief = briefOf(bond);
  const bad = bond.legs.filter(({ state }) => state !== 'up');
  return {
    key: bondKey(node, name),
    severity: carries ? 'warning' : 'critical',
    brief,
    title: carries ? `${brief}: ${down || legsIn(bond, 'refused').join(', ')} of ${subject}` : `${brief}: ${subject}`,
    means: [meaningOf(bond), ...(down && !carries ? [`No link: ${down}.`] : []), ...outsideGroup(bond)],
    next: down
      ? `check the cable and the switch port of ${down}.${bond.unwatched ? ' Then set bond-miimon 100.' : ''}`
      : `check that the switch has the ports of ${name} in one active LACP group.`,
    commands: [lookAt(bond)],
    nodes: [node],
    parts: bad.map((leg) => `${leg.name} ${leg.state}`),
    about: bad.map((leg) => leg.name),
    seenAt: bond.at,
    after: carries ? 300 : 30,
    subject,
    over: `${subject} has all its legs again`,
    nature: 'wire',
  };
}

function lookAt({ isOvs, unwatched }: Bond): string {
  if (isOvs) return 'ovs-appctl bond/show';
  return unwatched ? 'ip -br link' : 'cat /proc/net/bonding/*';
}

function meaningOf(bond: Bond): string {
  const up = legsIn(bond, 'up').length;
  const blind = 'It does not check its links (miimon 0), so it goes on using a dead leg.';
  if (!bond.carries)
    return `Guests and storage that use this bond have no network.${bond.unwatched ? ` ${blind}` : ''}`;
  if (bond.unwatched && bond.mode !== 'active-backup') return `Traffic may be lost. ${blind}`;
  if (up === 0) return 'The node sends over one leg without LACP. The switch may drop that traffic.';
  const works = `Traffic still flows over ${up} of ${count(bond.legs.length, 'leg')}.`;
  const isLast = up === 1 && legsIn(bond, 'refused').length === 0;
  return isLast ? `${works} If that one fails too, the bond is down.` : works;
}

/** What it means that legs with a link carry nothing. */
function outsideGroup(bond: Bond): string[] {
  const refused = bond.legs.filter(({ state }) => state === 'refused');
  const hasGroup = bond.carries && legsIn(bond, 'up').length > 0;
  return [...Map.groupBy(refused, ({ standby }) => standby)].map(([standby, legs]) => {
    const names = legs.map(({ name }) => name).join(', ');
    if (standby) return `${names} is in another LACP group, as with two separate switches. It takes over if needed.`;
    if (standby === false || !hasGroup || bond.isOvs)
      return `The link is up, but the switch does not take ${names} into the bond.`;
    return `${names} has a link, but is not in the active LACP group. If it leads to a second switch, it can take over.`;
  });
}

function adviceOf({ node, name, mode, lacp, legs, unwatched }: Bond) {
  const key = bondKey(node, name);
  if (unwatched && legs.length > 1) {
    const says = `${name} on ${node} does not check its links: it goes on using a dead leg.`;
    return [{ key: `${key}/miimon`, says, next: 'set bond-miimon 100 on the bond.' }];
  }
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
    .map((bond) => [
      bond.node,
      bond.name,
      `${bond.unsensed ? '?' : legsIn(bond, 'up').length} of ${bond.legs.length}`,
      stateOf(bond),
    ]),
});

/** A phone shows it without its heading. */
function stateOf(bond: Bond): string {
  if (!bond.carries) return 'DOWN';
  if (legsIn(bond, 'down').length > 0) return 'leg DOWN';
  if (!isWell(bond)) return briefOf(bond);
  if (bond.unsensed) return 'UNKNOWN, miimon 0';
  return bond.lacp ? 'OK, LACP' : 'OK, no LACP';
}
