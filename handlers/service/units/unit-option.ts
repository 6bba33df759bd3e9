import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { CommandOption, SuggestionContext } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import { shortUnitName } from '../../../src/core/node-program/node-allowances.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { SYSTEMD_UNIT_NAME } from '../../../src/core/systems/systemd-units.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { defineOption, guestOption, quoteTyped } from '../../options/index.ts';

export const unitOption = defineOption<string>({
  summary: 'Name of the systemd unit, such as nginx',
  example: 'unit:nginx',
  completes: 'unit',
  read(text) {
    if (SYSTEMD_UNIT_NAME.test(text)) return { value: shortUnitName(text) };
    return { problem: `${quoteTyped(text)} is not the name of one unit` };
  },
});

/** The options `vmid` and `unit`. They suggest only what is listed for this use, can be reached, and is allowed. */
export function guestAndUnitOptions(use: UnitUse['use']): Record<'vmid' | 'unit', CommandOption<string>> {
  const canWorkIn = async (guest: Guest, { nodes, mayRunOn }: SuggestionContext) =>
    guest.status === 'running' && nodes.has(guest.node) && (await mayRunOn(guest));
  return {
    vmid: {
      ...guestOption,
      async isSuggested(vmid, context) {
        if (listedUnits(Number(vmid), use, context.defaults).size === 0) return false;
        return canWorkIn(await context.reader.findGuest(vmid), context);
      },
    },
    unit: {
      ...unitOption,
      async isSuggested(unit, context) {
        const guest = await context.reader.findGuest(context.typed['vmid'] ?? '');
        return listedUnits(guest.vmid, use, context.defaults).has(shortUnitName(unit)) && canWorkIn(guest, context);
      },
    },
  };
}

function listedUnits(vmid: number, use: UnitUse['use'], { units = [] }: Defaults): ReadonlySet<string> {
  const rules = units.filter(({ guests }) => guests.includes(vmid));
  return new Set(rules.flatMap((rule) => rule[use]).map(shortUnitName));
}

/** Spells a unit as `house.units` does, since phones begin a word with a capital. What is allowed, the node decides. */
export function spellUnit(typed: string, { vmid }: Pick<Guest, 'vmid'>, { units = [] }: Defaults): string {
  const listed = units
    .filter(({ guests }) => guests.includes(vmid))
    .flatMap(({ restart, log }) => [...restart, ...log]);
  return findByName(listed.map(shortUnitName), typed, (name) => name) ?? typed;
}

interface UnitUse {
  readonly unit: string;
  readonly guest: Pick<Guest, 'vmid'>;
  readonly use: 'restart' | 'log';
}

/**
 * A node that refuses a unit advises `setup node --allow`. That only copies `house.units` to the node, so it is no help
 * for a typo or a unit that the config lacks as well.
 */
export async function withListedUnitsHint<T>(
  { unit, guest: { vmid }, use }: UnitUse,
  defaults: Defaults,
  askNode: () => Promise<T>,
): Promise<T> {
  try {
    return await askNode();
  } catch (error) {
    const listed = listedUnits(vmid, use, defaults);
    if (!(error instanceof Failed) || error.failure.kind !== 'forbidden' || listed.has(unit)) throw error;
    const add = cardText`an admin adds ${unit} under ${use} to house.units in the config, then runs ${asCode('bascule setup node --allow')}`;
    const next = listed.size > 0 ? cardText`choose ${[...listed].join(' or ')}; or ${add}` : add;
    throw new Failed({ ...error.failure, next }, { cause: error });
  }
}
