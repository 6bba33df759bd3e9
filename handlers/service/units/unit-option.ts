import type { Guest } from '../../../src/core/cluster.ts';
import type { Defaults } from '../../../src/core/defaults.ts';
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

/** Spells a unit as `house.units` does, since phones begin a word with a capital. What is allowed, the node decides. */
export function spellUnit(typed: string, { vmid }: Pick<Guest, 'vmid'>, { units = [] }: Defaults): string {
  const listed = units
    .filter(({ guests }) => guests.includes(vmid))
    .flatMap(({ restart, log }) => [...restart, ...log]);
  return findByName(listed.map(shortUnitName), typed, (name) => name) ?? typed;
}
