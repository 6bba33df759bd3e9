import { guestConfigRow } from '../api/guest-rows.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { mayTouch } from '../node-program/vmid-ranges.ts';
import type { FactsQuestions } from './question.ts';

const NETWORK_SETTING = /^(onboot|hostname|name|(net|ipconfig)\d{1,2})$/;

function networkSettings(guest: SimulatedGuest, current: boolean): Record<string, string> {
  const settings = Object.entries(guestConfigRow(guest, current)).filter(([key]) => NETWORK_SETTING.test(key));
  return Object.fromEntries(settings.map(([key, value]) => [key, String(value)]));
}

function originInNotes(notes: string) {
  const original = /^(?:CT|VM) (\d{1,9}) (?:\S+ )?as of .+, restored for .+ by Bascule/m.exec(notes)?.[1];
  return { ours: /^Made for \S+ by Bascule\b/.test(notes), ...(original && { copyOf: Number(original) }) };
}

export const configsQuestions: FactsQuestions = {
  configs: {
    answer({ world, node }, _fields, config) {
      if (!world.quorate(node)) return { state: 'failed', why: 'this node has no quorum' };
      const allowed = [...world.viewFrom(node).guests.values()].filter(({ vmid }) => mayTouch(config, vmid));
      const guests = allowed.map((guest) => ({
        vmid: guest.vmid,
        type: guest.kind,
        now: networkSettings(guest, true),
        ...(Object.keys(guest.pending ?? {}).length > 0 && { next: networkSettings(guest, false) }),
        ...originInNotes(String(guest.config['description'] ?? '')),
      }));
      return { state: 'ok', facts: { guests } };
    },
  },
};
