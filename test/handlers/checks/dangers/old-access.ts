import { vmidOfBackup } from '../../../../handlers/guest/used-vmids.ts';
import { grantEntry, granted } from '../../../support/commands/fake-access.ts';
import { changeBackup, changeGuest, type Danger } from '../danger.ts';

/** Alice had access ever since, and it was revoked after all snapshots, backups and replications. */
export const danger: Danger = {
  arrange(scenario) {
    const { around, change, guest, plan, world } = scenario;
    // The copy of a test is disconnected, and destroyed again.
    if (!('vmid' in change) || plan.command === 'backup test') return false;
    const mac = guest?.mac ?? 'BC:24:11:00:00:01';
    const source = ('original' in change && change.original) || change.vmid;
    changeGuest(world, source, { mac });
    changeBackup(scenario, { mac });
    const vmid = 'backup' in change ? vmidOfBackup(change.backup ?? '') : source;
    const entry = grantEntry(granted({ vmid, identity: mac, until: undefined }));
    const history = async () => [
      { ...entry, at: 0 },
      { ...entry, value: null, at: Number.MAX_SAFE_INTEGER },
    ];
    return { kept: { entries: async () => [], entry: async () => undefined, ...around.kept, history } };
  },
  said: /(come back|nobody granted them here): alice/i,
};
