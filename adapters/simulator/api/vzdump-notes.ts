import type { SimulatedGuest } from '../cluster/state.ts';
import { configuredGuestName } from '../cluster/world.ts';
import { badParameters, type RouteCall } from './call.ts';

/** vzdump's `notes-template`, from which a backup gets its notes. */

const VARIABLES = ['cluster', 'guestname', 'node', 'vmid'];

/** Proxmox checks the template before there is a task. */
export function checkNotesTemplate(template = ''): void {
  const templateError = (text: string) => badParameters({ 'notes-template': `${text}\n` });
  if (template.includes('\n')) throw templateError('contains a line feed');
  const unknown: string[] = [];
  for (const { 1: char, index } of template.matchAll(/\\(.)/gs)) {
    if (char !== 'n' && char !== '\\') unknown.push(`escape sequence '\\${char}' at char ${index}`);
  }
  for (const { 1: name = '', index } of template.matchAll(/\{\{([^\s{}]+)\}\}/g)) {
    if (!VARIABLES.includes(name)) unknown.push(`variable '${name}' at char ${index + 4}`);
  }
  if (unknown.length > 0) throw templateError(`found unknown: ${unknown.join(', ')}`);
}

export function expandNotesTemplate(call: RouteCall, guest: SimulatedGuest): string | undefined {
  const values: Record<string, string> = {
    guestname: configuredGuestName(guest),
    node: guest.node,
    vmid: String(guest.vmid),
    cluster: call.world.cluster ?? 'standalone node',
  };
  return call.params['notes-template']?.replaceAll(/\{\{(\w+)\}\}/g, (whole, name: string) => values[name] ?? whole);
}
