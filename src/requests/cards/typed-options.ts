import { isDeepStrictEqual } from 'node:util';
import type { CardText } from '../../core/chat/card.ts';
import type { ChangeCommand, PlanPreview } from '../../core/commands/command.ts';
import { typedNotes } from '../../core/plans/private-options.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { formatWholeDuration } from '../../core/text/format.ts';
import { maskSecrets } from '../../core/text/mask-secrets.ts';
import { quoteWord } from '../../core/text/quote-word.ts';

const MENTION = /<@!?([A-Za-z0-9]+)(?:\|[^>]*)?>/g;
const ONESELF = /(?<![^,;\s])@?(?:me|myself)(?![^,;\s])/gi;

/**
 * Lists what the requester chose, so that no preview can hide an option from those who decide. The reason has a line of
 * its own, and the subjects of the command are not repeated where the title names them. Nor is what every preview states.
 */
export function typedOptionLines(
  request: RequestRecord,
  command: Partial<Pick<ChangeCommand, 'options' | 'positional'>> | undefined,
  nameOf: (person: string) => string,
  previews: readonly Pick<PlanPreview, 'states'>[],
): readonly CardText[] {
  const { actor, cluster, options, place, plan, requester } = request;
  // Nobody typed the options of a schedule.
  if (actor.platform === 'bot') return [];
  const withNames = (people: string) =>
    people
      .replace(ONESELF, () => `@${nameOf(requester)}`)
      .replace(MENTION, (_, id: string) => `@${nameOf(`${place.platform}:${id}`)}`);
  const shown = Object.entries(options).flatMap(([name, typed]) => {
    // The bot adds the cluster by itself, and names it in the title wherever there are several.
    if (name === 'reason' || (name === 'cluster' && typed === cluster)) return [];
    if (name === 'notes' && typedNotes(request) !== undefined) return [];
    // The card lists the guests itself.
    if (name === 'vmid' && plan.members) return [];
    if (name === 'at' && plan.at) return [];
    if (name === 'seen' && (plan.members?.[0] ?? plan).observations.some((one) => one.value.endsWith(typed))) return [];
    const isPerson = command?.options?.[name]?.completes === 'person';
    const value = isPerson ? withNames(typed) : typed;
    const isSubject = name === 'vmid' || command?.positional?.includes(name);
    if (isSubject && asWords(plan.title).includes(asWords(value))) return [];
    const read = command?.options?.[name]?.schema.safeParse(typed).data;
    if (previews.every(({ states }) => isStatedAs(states?.[name], value, read))) return [];
    if (statesAmount(plan.title, name, value)) return [];
    if (name === 'for' && statesLength(plan.title, read)) return [];
    return [`${name}:${quoteWord(maskSecrets(value))}`];
  });
  // Masked as one line, an option with a name like `token` would hide all that follow it.
  return shown.length > 0 ? [['Options: ', { says: shown.join(' '), isQuoted: true, isVerbatim: true }]] : [];
}

function isStatedAs(stated: unknown, typed: string, read: unknown): boolean {
  if ([stated].flat().some((one) => typeof one === 'string' && one.toLowerCase() === typed.toLowerCase())) return true;
  return stated !== undefined && isDeepStrictEqual(stated, read);
}

/** A title has `memory:4G` as `memory 4 GiB`, and `cores:4` as `4 cores`. */
function statesAmount(title: string, name: string, typed: string): boolean {
  const [, number, unit] = /^([\d.]+) ?(?:([MGT])(?:i?B)?)?$/i.exec(typed) ?? [];
  return !!number && asWords(title).includes(asWords(unit ? `${name} ${number} ${unit}iB` : `${number} ${name}`));
}

/** A title has `for:4h` as `for 4 h`, which `for 4 h 30 min` is not. */
function statesLength(title: string, seconds: unknown): boolean {
  if (typeof seconds !== 'number' || !Number.isFinite(seconds)) return false;
  return new RegExp(` for ${formatWholeDuration(seconds)} (?!\\d)`).test(asWords(title));
}

/** With a blank at each end, `ovh1` is not found in `ovh10`. */
const asWords = (text: string): string => ` ${text.toLowerCase().replace(/^@|[,:](?= )/g, '')} `;
