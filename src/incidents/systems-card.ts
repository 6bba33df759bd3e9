import { z } from 'zod';
import type { Card, Offer } from '../core/card.ts';
import type { News } from '../core/news.ts';
import { weight } from '../core/severity.ts';
import { SITE_LINK_CUT, SYSTEM_NAMES, type SystemName } from '../core/systems.ts';
import { count } from '../core/text/format.ts';
import { someOf } from '../monitoring/detectors/guest-names.ts';
import { headline } from './ending.ts';
import { endTitle, subject, tableOf } from './group-card.ts';
import { isEverywhere, isOnWire } from './system-groups.ts';

/** The card of several troubles of the systems under the guests: their likely cause, what they mean, what to do. */

/** So many are said one by one; of more, the gravest of each kind. */
const WHOLE = 3;

export function systemsCard(members: readonly News[]): Pick<Card, 'title' | 'lines' | 'table' | 'code'> {
  const bad = inOrder(members.filter(({ phase }) => phase !== 'ends'));
  const over = members.filter(({ phase }) => phase === 'ends');
  const table = tableOf([...bad, ...over].map((news) => [subject(news), headline(news)]));
  if (bad.length === 0 && over.some(({ unseen }) => unseen)) return { title: endTitle(inOrder(over)), table };
  if (bad.length === 0) return { title: `Resolved: ${someOf([...new Set(inOrder(over).map(subject))], 2)}`, table };
  const isFew = bad.length <= WHOLE;
  const sorts = isFew ? bad.map((news) => [news]) : [...Map.groupBy(bad, ({ kind }) => kind).values()];
  const said = sorts.map(([first, ...others]) => ({ ...partsOf(first!), more: others.length }));
  const gravest = bad.reduce((most, one) => (weight(one.severity) > weight(most.severity) ? one : most));
  const cause = causeOf(bad);
  const urgent = new Set([...(gravest.severity === 'critical' ? [gravest] : []), ...bad.filter(isEverywhere)]);
  const steps = (cause ? [...urgent].filter((one) => !isSiteLink(one)).map(partsOf) : said).slice(0, WHOLE);
  const commands = [...new Set(steps.flatMap((one) => one.commands))];
  const more = bad.length > 1 ? `, and ${count(bad.length - 1, 'more problem')}` : '';
  return {
    title: `${cause && !isSiteLink(gravest) ? `${cause.title}: ` : ''}${partsOf(gravest).title}${more}`,
    lines: [
      ...(cause ? [cause.why] : []),
      ...(bad.length === 1
        ? said[0]!.means
        : said.map(({ title, means, more }) =>
            [`${title}${more > 0 ? ` (and ${more} more)` : ''}.`, ...(isFew ? means : means.slice(0, 1))].join(' '),
          )),
      ...(cause ? [`Next: ${cause.next}`] : []),
      ...steps.flatMap(({ next }) => next).map((line) => (cause ? line.replace('Next', 'Then') : line)),
    ],
    ...(commands.length > 0 ? { code: [commands.join('\n')] } : {}),
    ...(isFew && over.length === 0 ? {} : { table }),
  };
}

const texts = z.array(z.string()).catch([]);

function partsOf({ text, facts }: News) {
  const commands = texts.parse(facts?.['commands']);
  const [title = '', ...lines] = text.split('\n').filter((line) => !commands.includes(line));
  const isNext = (line: string) => line.startsWith('Next: ');
  return { title, means: lines.filter((line) => !isNext(line)), next: lines.filter(isNext), commands };
}

/** What carries the others comes first. */
const CARRIERS = ['network', 'vpn', 'link'];

function rank({ kind }: News): number {
  const found = CARRIERS.indexOf(kind.split('-')[0]!);
  return found < 0 ? CARRIERS.length : found;
}

const inOrder = (all: readonly News[]): News[] =>
  all.toSorted((a, b) => rank(a) - rank(b) || weight(b.severity) - weight(a.severity));

const nodesOf = (all: readonly News[]): string[] =>
  [...new Set(all.flatMap(({ node, facts }) => node ?? texts.parse(facts?.['nodes'])))].sort();

const isSiteLink = ({ incident }: News): boolean => incident === SITE_LINK_CUT;

/** None where nothing points at the wire: three Ceph disks may as well have one controller. */
function causeOf(bad: readonly News[]): { title: string; why: string; next: string } | undefined {
  const wired = bad.filter(isOnWire);
  if (wired.length < 2) return undefined;
  const why = (cause: string) => `These began together. Likely cause: ${cause}.`;
  if (wired.some(isSiteLink))
    return {
      title: 'Likely the site link',
      why: why('the link between the sites'),
      next: 'check the line between the sites first, or call its provider.',
    };
  const isOneKind = wired.every(({ kind }) => kind === wired[0]!.kind);
  // Addresses and links fall silent behind a cut tunnel too; the leg of a bond does not.
  const legs = wired.filter(({ incident, node }) => incident.startsWith(`network/${node ?? ''}/`));
  if (legs.length === 0 && wired.some(({ kind }) => kind === 'vpn-trouble'))
    return {
      title: 'Likely the VPN',
      why: why('the VPN, or the line below it'),
      next: 'check the line and the VPN service at both ends first.',
    };
  const nodes = nodesOf(legs.length > 0 ? legs : wired);
  if (rank(wired[0]!) === CARRIERS.length && (isOneKind || nodes.length < 2)) return undefined;
  if (nodes.length === 1 && wired.some(isEverywhere)) return undefined;
  if (nodes.length === 1)
    return {
      title: `Likely the network of ${nodes[0]!}`,
      why: why(`a cable, network card or switch port of ${nodes[0]!}`),
      next: `check the cables and switch ports of ${nodes[0]!} first.`,
    };
  return {
    title: 'Likely the network',
    why: why(`a switch or line that ${someOf(nodes, 3) || 'the nodes'} share`),
    next: 'check that switch or line first. Do not reboot nodes or replace disks for this.',
  };
}

const CALLED: Partial<Record<SystemName, string>> = { ceph: 'Ceph', san: 'SAN', vpn: 'VPN', kubernetes: 'Kubernetes' };

/** Two at most, the likely cause first. */
export function systemOffers(open: readonly News[]): readonly Offer[] {
  const systems = inOrder(open).flatMap(({ facts }) => SYSTEM_NAMES.filter((name) => name === facts?.['system']));
  return [...new Set(systems)]
    .slice(0, 2)
    .map((system) => ({ label: `Show ${CALLED[system] ?? system}`, command: 'system show', options: { system } }));
}
