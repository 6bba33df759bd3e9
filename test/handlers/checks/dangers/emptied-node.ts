import { DRAIN_RECORDS } from '../../../../src/core/store/kept-records.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ around, change, guest, plan, world }) {
    const node = ('target' in change && change.target) || ('node' in change && change.node) || guest?.node;
    // A node's own return and reboot start guests there, and what runs there already may be started again.
    if (!node || plan.target.id === node || (guest?.status === 'running' && guest.node === node)) return false;
    const record = {
      shelf: DRAIN_RECORDS,
      key: `${world.name}/${node}`,
      value: { cluster: world.name, node },
      run: 'r-0',
      at: 0,
    };
    const entries = async (shelf: string) =>
      shelf === DRAIN_RECORDS ? [record] : ((await around.kept?.entries(shelf)) ?? []);
    return { kept: { entry: async () => undefined, ...around.kept, entries } };
  },
  said: /was drained, and may be switched off at any time/,
};
