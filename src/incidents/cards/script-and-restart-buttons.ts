import type { Config } from '../../config/schema.ts';
import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { kindWithFormerName } from '../../core/alerts/news-kinds.ts';
import type { CommandOffer } from '../../core/chat/card.ts';
import { shortUnitName } from '../../core/node-program/node-allowances.ts';
import { isScriptTarget, scriptCommandName, type UnitRule } from '../../core/site/site-scripts.ts';
import { matchesKindPattern } from '../routes.ts';

/** These buttons of an open alert come from the config: the site's own scripts, and the units that chat may restart. */

type SiteSettings = Pick<Config, 'clusters'> & Partial<Pick<Config, 'scripts'>>;
type DeclaredScript = Config['scripts'][string];

/** More of them would push Acknowledge out of sight. */
const MAX_RESTARTS = 2;
const MAX_SCRIPTS = 3;

export function offersFromConfig(
  open: readonly News[],
  cluster: string,
  config: SiteSettings,
): readonly CommandOffer[] {
  const rules = config.clusters[cluster]?.house.units ?? [];
  const ofUnits = withoutRepeats(open.flatMap((news) => unitOffers(news, rules)));
  const ofScripts = Object.entries(config.scripts ?? {})
    .filter(([, { clusters }]) => clusters?.includes(cluster) ?? true)
    .flatMap(([name, script]) => open.flatMap((news) => scriptOffers(name, script, news)));
  return [
    ...ofUnits.filter(({ command }) => command === 'service restart').slice(0, MAX_RESTARTS),
    ...ofUnits.filter(({ command }) => command === 'service log').slice(0, 1),
    ...withoutRepeats(ofScripts).slice(0, MAX_SCRIPTS),
  ];
}

const withoutRepeats = (offers: readonly CommandOffer[]) => [
  ...new Map(offers.map((offer) => [offer.label, offer])).values(),
];

function unitOffers({ facts, guest }: News, rules: readonly UnitRule[]): readonly CommandOffer[] {
  // The detector says whether a restart can help, and of which unit if it knows.
  const suspect = facts?.restart;
  if (!guest || suspect === undefined) return [];
  const vmid = String(guest.vmid);
  const ofGuest = rules.filter(({ guests }) => guests.includes(guest.vmid));
  const isSuspect = (unit: string) => typeof suspect !== 'string' || shortUnitName(unit) === shortUnitName(suspect);
  const restarts = ofGuest.flatMap(({ restart }) => restart).filter(isSuspect);
  const logs = ofGuest.flatMap(({ log }) => log).filter(isSuspect);
  return [
    ...restarts.map((unit) => ({
      label: `Restart ${unit} in ${vmid}`,
      command: 'service restart',
      options: { vmid, unit },
    })),
    ...logs.map((unit) => ({ label: `Log of ${unit} in ${vmid}`, command: 'service log', options: { vmid, unit } })),
  ];
}

function scriptOffers(name: string, script: DeclaredScript, news: News): readonly CommandOffer[] {
  const kinds = kindWithFormerName(news.kind);
  if (!script.alerts.some((pattern) => kinds.some((kind) => matchesKindPattern(pattern, kind)))) return [];
  // An empty value makes the button ask for it.
  const required = Object.entries(script.options).filter(([, option]) => option.default === undefined);
  const asked = Object.fromEntries(required.map(([option]) => [option, '']));
  const dots = required.length > 0 ? '…' : '';
  const command = scriptCommandName(name);
  const vmids = guestsWithProblem(news).map(({ vmid }) => vmid);
  const inGuests = targetsFor(script.guests, vmids).map((vmid) => ({
    label: `Run ${name} in ${vmid}${dots}`,
    command,
    options: { vmid: String(vmid), ...asked },
  }));
  const onNodes = targetsFor(script.nodes, news.node ? [news.node] : (news.nodes ?? [])).map((node) => ({
    label: `Run ${name} on ${node}${dots}`,
    command,
    options: { node, ...asked },
  }));
  return [...inGuests, ...onNodes];
}

/** A script is offered for what the alert names. If that is nothing, it is offered where it has only one target. */
function targetsFor<T>(allowed: readonly T[] | 'all' | undefined, named: readonly T[]): readonly T[] {
  if (named.length > 0) return named.filter((target) => isScriptTarget(allowed, target));
  return typeof allowed === 'object' && allowed.length === 1 ? allowed : [];
}
