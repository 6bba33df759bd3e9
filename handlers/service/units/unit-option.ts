import type { Guest } from '../../../src/core/cluster.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
import { fail } from '../../../src/core/failure.ts';
import { shortUnitName } from '../../../src/core/node-allowances.ts';
import { SYSTEMD_UNIT_NAME } from '../../../src/core/systemd-units.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { defineOption, quoteTyped } from '../../options/index.ts';

export const unitOption = defineOption<string>({
  summary: 'Name of the systemd unit, such as nginx',
  example: 'unit:nginx',
  completes: 'unit',
  read(text) {
    if (SYSTEMD_UNIT_NAME.test(text)) return { value: shortUnitName(text) };
    return { problem: `${quoteTyped(text)} is not the name of one unit` };
  },
});

/**
 * Spells a unit as `house.units` does, since phones begin a word with a capital. A unit that the config does not name
 * is left to the node's own list. One that it names only for the other use is refused.
 */
export function findListedUnit(
  typed: string,
  { vmid }: Pick<Guest, 'vmid'>,
  use: 'restart' | 'log',
  { units = [] }: Defaults,
  what: string,
): string {
  const rules = units.filter(({ guests }) => guests.includes(vmid));
  const findAmong = (names: readonly string[]) => findByName(names.map(shortUnitName), typed, (name) => name);
  const listed = findAmong(rules.flatMap((rule) => rule[use]));
  if (listed !== undefined) return listed;
  if (findAmong(rules.flatMap(({ restart, log }) => [...restart, ...log])) === undefined) return typed;
  return fail('forbidden', {
    what,
    why: `The config does not list it under ${use}`,
    next: `an admin adds it to ${use} in house.units`,
  });
}
