import { isGroupKind, termsOfSelection } from '../../core/commands/guest-selection.ts';
import { parseIpAddress } from '../../core/network/ip-addresses.ts';
import { isGuestOption } from '../option-kinds.ts';
import type { Reading } from './readings.ts';
import { guestNamed, type Names } from './words.ts';

/** The backups and records of a destroyed guest are still found by its number. */
const TAKES_FORMER_GUEST = /^(?:(?:ct|vm) restore|backup (?:list|delete|test)|task list|audit \w+)$/;

/** Lists the guests that a reading names, and that the person cannot see. While no guest is known, each may exist. */
export function unknownGuestsOf({ command, options }: Reading, { guests, nodes }: Names): readonly string[] {
  const option = command.options['vmid'];
  if (!option || !isGuestOption(option) || guests.length === 0) return [];
  const mayExist = (term: string) =>
    guestNamed(term, guests) !== undefined ||
    nodes.includes(term) ||
    isGroupKind(/^(\w+):/.exec(term)?.[1]) ||
    parseIpAddress(term) !== undefined ||
    (/^\d+$/.test(term) && TAKES_FORMER_GUEST.test(command.name));
  return termsOfSelection(options['vmid'] ?? '').filter((term) => term !== '' && !mayExist(term));
}

/** A button for an unknown guest could only fail. With a gap instead, it opens a form to choose one. */
export const withoutUnknownGuests = (reading: Reading, names: Names): Reading =>
  unknownGuestsOf(reading, names).length > 0 ? { ...reading, options: { ...reading.options, vmid: '' } } : reading;
